using System.CommandLine;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli;

/// <summary><c>completion</c>: what a shell needs to complete a command line by asking this program.</summary>
internal static class Completion
{
    private const string Bash = """
        _baton() {
            local IFS=$'\n'
            COMPREPLY=($(compgen -W "$(baton "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -o default -F _baton baton
        """;

    private const string Zsh = """
        #compdef baton
        _baton() {
            local line="${(j: :)words[1,CURRENT]}"
            compadd -- "${(@f)$(baton "[suggest:${#line}]" "$line" 2>/dev/null)}"
        }
        compdef _baton baton
        """;

    private const string Fish = """
        function __baton
            set -l line (commandline -cp)
            baton "[suggest:"(string length -- "$line")"]" "$line" 2>/dev/null
        end
        complete -c baton -n 'not __fish_seen_subcommand_from connect' -f
        complete -c baton -a '(__baton)'
        """;

    private static readonly Argument<string> Shell = new("shell") { Description = "bash, zsh or fish." };

    public static Command Create()
    {
        string[] shells = ["bash", "zsh", "fish"];
        Shell.CompletionSources.Add(shells);
        Shell.Validators.Add(given =>
        {
            if (given.Tokens is [var token] && !shells.Contains(token.Value, StringComparer.Ordinal))
            {
                given.AddError(SettingText.Line(Shell.Name, token.Value, "give bash, zsh or fish."));
            }
        });
        var command = new Command("completion", "Print a shell completion script: source <(baton completion bash)");
        command.Arguments.Add(Shell);
        command.SetAction((parsed, _) => ExitCode.OfAsync(() => Output.ToAsync(
            output =>
            {
                output.Line(parsed.GetValue(Shell) switch { "zsh" => Zsh, "fish" => Fish, _ => Bash });
                return Task.FromResult(ExitCode.Clean);
            },
            () => ExitCode.Clean)));
        return command;
    }
}
