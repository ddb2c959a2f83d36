using System.CommandLine;
using Baton.Cli.Access.Login;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Runtime.Connections;

/// <summary>A command that asks a cluster: what all of them have in common.</summary>
internal static class ClusterCommand
{
    /// <summary><c>--json</c>: one JSON document instead of lines for people.</summary>
    public static Option<bool> Json { get; } = new("--json") { Description = "Print the result as one JSON document." };

    /// <summary><c>--reason</c>: for commands that change something.</summary>
    public static Option<string?> Reason { get; } = new("--reason")
    {
        Description = "The reason to record on the timeline. Your name is always recorded.",
        HelpName = "text",
    };

    /// <summary>Makes a command.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="description">What it does, for its help.</param>
    /// <param name="run">Does it, and returns the exit code.</param>
    /// <param name="inputs">Its arguments and options, beside <c>--cluster</c> and <c>--json</c>.</param>
    public static Command Create(
        string name, string description, Func<Asked, CancellationToken, Task<int>> run, params Symbol[] inputs) =>
        Create(name, description, NamedCluster.Of, run, inputs);

    /// <summary>Makes a command whose arguments may name its cluster.</summary>
    public static Command Create(
        string name,
        string description,
        Func<ParseResult, NamedCluster> clusterOf,
        Func<Asked, CancellationToken, Task<int>> run,
        params Symbol[] inputs)
    {
        var command = new Command(name, description);
        foreach (var input in inputs)
        {
            if (input is Argument argument)
            {
                command.Arguments.Add(argument);
            }
            else
            {
                command.Options.Add((Option)input);
            }
        }

        command.Options.Add(NamedCluster.Option);
        command.Options.Add(Json);
        command.SetAction((parsed, ct) => ExitCode.OfAsync(() => RunWithAdviceAsync(parsed, clusterOf(parsed), run, ct)));
        return command;
    }

    private static async Task<int> RunWithAdviceAsync(
        ParseResult parsed, NamedCluster given, Func<Asked, CancellationToken, Task<int>> run, CancellationToken ct)
    {
        var redirect = new PrimaryRedirect(parsed, given);
        using var cluster = new ClusterApi(await redirect.ChooseAsync(ct)) { Reason = parsed.GetValue(Reason) };
        try
        {
            var exitCode = await Output.ToAsync(
                output =>
                {
                    output.Widen();
                    return run(new Asked(parsed, cluster, output), ct);
                },
                () => ExitCode.CannotLook);
            if (exitCode == ExitCode.Wrong && await redirect.AdviceAsync(ct) is { } advice)
            {
                await ExitCode.SayAsync(advice);
            }

            return exitCode;
        }
        catch (RefusedException e)
        {
            // Lists leave out what the caller may not describe, so a missing right can also look like a missing name.
            var refusal = e.Code switch
            {
                null => e.Message,
                nameof(ApiErrorCode.Forbidden) => await CommandRights.ExplainAsync(cluster, parsed, ct) ?? e.Message,
                nameof(ApiErrorCode.NotFound) when await CommandRights.ExplainAsync(cluster, parsed, ct) is { } denial => denial,
                _ => await PartitionNamesReader.InTextAsync(cluster, e.Message, ct),
            };
            throw new RefusedException(await redirect.AdviceAsync(ct) is { } advice ? $"{refusal.TrimEnd('.')}. {advice}" : refusal);
        }
    }
}

/// <summary>A command as it was typed, with the cluster that it is about and the output that it prints to.</summary>
internal sealed record Asked(ParseResult Parsed, ClusterApi Cluster, Output Output)
{
    /// <summary>Programs read the output.</summary>
    public bool Json => Parsed.GetValue(ClusterCommand.Json);

    /// <summary>Prints <paramref name="body"/> as JSON where that was asked for, else what <paramref name="forPeople"/> prints.</summary>
    public void Print<T>(T body, Action forPeople)
    {
        if (Json)
        {
            Output.Json(body);
        }
        else
        {
            forPeople();
        }
    }

    /// <summary>Tells people at once how far it is; programs wait for the end.</summary>
    public void Say(string line)
    {
        if (!Json)
        {
            Output.Line(Printable.Plain(line).TrimEnd());
            Output.Flush();
        }
    }
}
