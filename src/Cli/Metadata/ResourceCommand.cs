using System.CommandLine;
using System.CommandLine.Invocation;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Metadata;

/// <summary>
/// A command such as <c>topics [NAME]</c>, whose subcommands share their words with the names of resources. A subcommand that is given no
/// name shows the resource that is called like it. So <c>baton topics tail</c> still shows the topic <c>tail</c>, as it did before there
/// was such a subcommand.
/// </summary>
/// <param name="noun">"topic" or "group".</param>
/// <param name="showAsync">Shows one resource, or all for null. It refuses with <see cref="NotFound"/>.</param>
/// <param name="options">The options for showing.</param>
internal sealed class ResourceCommand(string noun, Func<Asked, string?, CancellationToken, Task<int>> showAsync, params Option[] options)
{
    private const string List = "list";

    private readonly Argument<string?> _name = new(noun) { Description = $"Show only this {noun}.", Arity = ArgumentArity.ZeroOrOne };

    /// <summary>The options with which a subcommand needs no name.</summary>
    public IReadOnlyList<Option> InsteadOfName { get; init; } = [];

    /// <summary>Whether a subcommand takes its names from standard input.</summary>
    public Func<ParseResult, bool> ReadsNames { get; init; } = _ => false;

    /// <summary>The refusal for a name that is none of <paramref name="known"/>.</summary>
    public static RefusedException NotFound(string noun, string name, IEnumerable<string> known)
    {
        var suggestion = Spelling.DidYouMean(name, known);
        return new(Printable.Plain($"there is no {noun} {name}.{suggestion}"))
        {
            Code = nameof(ApiErrorCode.NotFound),
            HasSuggestion = suggestion.Length > 0,
        };
    }

    /// <summary>Whether the command line has the subcommand <c>list</c>.</summary>
    public static bool IsList(Asked asked) => asked.Parsed.CommandResult.Command.Name == List;

    /// <summary>The command, with <c>list</c>, <c>describe</c> and <paramref name="subcommands"/>.</summary>
    /// <param name="description">Its help.</param>
    /// <param name="subcommands">The first argument of each names a resource. Its action runs only if that is given.</param>
    public Command Create(string description, params Command[] subcommands)
    {
        var parent = ClusterCommand.Create($"{noun}s", description, ShowAsync, [_name, .. options]);
        var described = new Argument<string>(noun) { Description = $"The {noun}'s name." };
        parent.Subcommands.Add(
            ClusterCommand.Create(List, $"Show all {noun}s, unless one is called '{List}'.", ShowNamesakeAsync, [.. options]));
        var describe = ClusterCommand.Create(
            "describe",
            $"Show one {noun}, whatever its name.",
            (asked, ct) => showAsync(asked, asked.Parsed.GetValue(described), ct),
            [described, .. options]);
        var withoutName = (AsynchronousCommandLineAction)parent.Subcommands[0].Action!;
        foreach (var subcommand in subcommands.Prepend(describe))
        {
            var (name, withName) = (subcommand.Arguments[0], (AsynchronousCommandLineAction)subcommand.Action!);
            name.Arity = new ArgumentArity(0, name.Arity.MaximumNumberOfValues);
            subcommand.SetAction((parsed, ct) =>
                (HasSubject(parsed, name) && !IsGiven(parsed, _name) ? withName : withoutName).InvokeAsync(parsed, ct));
            parent.Subcommands.Add(subcommand);
        }

        return parent;
    }

    private static bool IsGiven(ParseResult parsed, Argument argument) => parsed.GetResult(argument) is { Tokens.Count: > 0 };

    private bool HasSubject(ParseResult parsed, Argument name) =>
        IsGiven(parsed, name) || ReadsNames(parsed) || InsteadOfName.Any(option => parsed.GetResult(option) is { Implicit: false });

    private async Task<int> ShowAsync(Asked asked, CancellationToken ct)
    {
        var name = asked.Parsed.GetValue(_name);
        try
        {
            return await showAsync(asked, name, ct);
        }
        catch (RefusedException e) when (name is not null && e.Code == nameof(ApiErrorCode.NotFound) && !e.HasSuggestion
            && Spelling.Closest(name, asked.Parsed.CommandResult.Command.Subcommands.Select(c => c.Name)) is { } word)
        {
            throw new RefusedException($"{e.Message} Did you mean `baton {noun}s {word}`?");
        }
    }

    private async Task<int> ShowNamesakeAsync(Asked asked, CancellationToken ct)
    {
        var command = asked.Parsed.CommandResult.Command;
        var usage = $"Usage: baton {noun}s {command.Name}{(IsList(asked) ? "" : $" {noun.ToUpperInvariant()}")}.";
        if (IsGiven(asked.Parsed, _name))
        {
            throw new CannotLookException($"'{Printable.Plain(asked.Parsed.GetValue(_name)!)}' stands before '{command.Name}'.", usage);
        }

        var ownOptions = command.Options.Except(command.Parents.OfType<Command>().First().Options);
        if (ownOptions.Any(option => asked.Parsed.GetResult(option) is { Implicit: false }))
        {
            throw new CannotLookException($"No {noun} is named.", usage);
        }

        try
        {
            return await showAsync(asked, command.Name, ct);
        }
        catch (RefusedException e) when (e.Code is nameof(ApiErrorCode.NotFound) or nameof(ApiErrorCode.Forbidden))
        {
            return IsList(asked) ? await showAsync(asked, null, ct) : throw new RefusedException($"no {noun} is named. {usage}");
        }
    }
}
