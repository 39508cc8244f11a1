"""The pauses of a bind as the first release gave them. Only the table of moved names leads here."""

from dra_binder.settings import ATTEMPTS

FIRST_PAUSE = ATTEMPTS.first
LONGEST_PAUSE = ATTEMPTS.longest
pause_after = ATTEMPTS.pause
