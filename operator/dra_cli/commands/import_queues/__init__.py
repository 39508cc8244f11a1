"""`dra import queues`: the queues of Kueue or Volcano as ours."""
