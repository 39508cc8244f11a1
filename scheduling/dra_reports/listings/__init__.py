"""What is known of devices, jobs and queues, as values. Tables, JSON and web pages only render them."""
