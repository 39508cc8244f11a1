"""`dra completion`: the scripts by which a shell asks `shell_completion` for the next word."""

import argparse
import sys

from dra_cli.commands.command import Command

COMPLETE = "__complete"
SCRIPTS = {
    "bash": r"""_dra() {
    local words answer line
    # Not COMP_WORDS, which are cut at = and : as well.
    read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
    [[ ${COMP_LINE:COMP_POINT-1:1} == " " ]] && words+=("")
    local current=${words[${#words[@]} - 1]}
    local kept=${current%"$2"}
    answer=$("${1/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
    COMPREPLY=()
    while IFS= read -r line; do
        case $line in
        :4) compopt +o default 2>/dev/null ;;
        :*) ;;
        *) COMPREPLY+=("${line#"$kept"}") ;;
        esac
    done <<<"$answer"
}
complete -o default -F _dra dra kubectl-dra
""",
    "zsh": r"""#compdef dra kubectl-dra
_dra() {
    local -a answer
    answer=("${(@f)$(${~words[1]} __complete "${(@)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)}")
    if [[ $answer[-1] == :0 ]]; then
        compset -P '--*='
        _files
    else
        compadd -- "${(@)answer[1,-2]}"
    fi
}
if [[ $funcstack[1] == _dra ]]; then _dra; else compdef _dra dra kubectl-dra; fi
""",
    "fish": r"""function __dra_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l answer ($words[1] __complete $words[2..] "$current" 2>/dev/null)
    if test "$answer[-1]" = :0
        __fish_complete_path "$current"
    else
        string match -v -- ':*' $answer
    end
end
complete -c dra -f -a '(__dra_complete)'
complete -c kubectl-dra -f -a '(__dra_complete)'
""",
}


def run_completion(arguments: argparse.Namespace) -> int:
    """Print the script of a shell."""
    sys.stdout.write(SCRIPTS[arguments.shell])
    return 0


COMPLETION = Command(
    name="completion",
    summary="print the script that completes dra's words in bash, zsh or fish",
    description="Prints a script that completes commands, flags, their values, and the names of the cluster's objects.",
    examples=(
        ("bash, in ~/.bashrc", 'eval "$(dra completion bash)"'),
        ("zsh, in ~/.zshrc after compinit", 'eval "$(dra completion zsh)"'),
        ("fish, in ~/.config/fish/config.fish", "dra completion fish | source"),
    ),
    run="dra_cli.commands.completion:run_completion",
    add_arguments=lambda command: command.add_argument("shell", choices=list(SCRIPTS), help="the shell"),
)
