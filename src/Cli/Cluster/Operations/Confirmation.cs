using System.CommandLine;
using System.Text;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;

namespace Baton.Cli.Cluster.Operations;

/// <summary>Asks before what cannot be taken back: a name has to be typed, since a y is typed too fast.</summary>
internal static class Confirmation
{
    /// <summary><c>--yes</c>.</summary>
    public static Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Skip the confirmation prompt." };

    /// <summary>Whether the operator wants it. If not, that was said.</summary>
    /// <param name="asked">The command.</param>
    /// <param name="name">What has to be typed.</param>
    /// <param name="what">What will happen.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<bool> AskAsync(Asked asked, string name, string what, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Yes))
        {
            return true;
        }

        asked.Output.Flush();
        return await AskAsync(name, what, cancellationToken);
    }

    /// <summary>The same for a command that is about no connected cluster, and has not got <see cref="Yes"/>.</summary>
    public static async Task<bool> AskAsync(string name, string what, CancellationToken cancellationToken)
    {
        await Machine.Error.WriteAsync(Printable.Plain($"{what} Type {name} to go on: "), cancellationToken);
        var typed = await Task.Run(() => Machine.Answers.Read().FirstOrDefault(), cancellationToken).WaitAsync(cancellationToken);
        if (typed is not null && string.Equals(Encoding.UTF8.GetString(typed).Trim(), name, StringComparison.Ordinal))
        {
            return true;
        }

        await ExitCode.SayAsync(typed is null
            ? $"{Environment.NewLine}Nothing was done: there is no input to confirm with. Use --yes to skip the prompt."
            : "Nothing was done: the name does not match.");
        return false;
    }
}
