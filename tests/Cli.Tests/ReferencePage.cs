extern alias cli;

using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;
using cli::Baton.Cli;
using cli::Baton.Cli.Runtime.Connections;

namespace Baton.Cli.Tests;

/// <summary>Writes docs/reference/cli.md from the commands' help. What several commands share is described where it first occurs.</summary>
internal sealed partial class ReferencePage
{
    private const int Columns = 140;

    private readonly StringBuilder _text = new();
    private readonly HashSet<(string Name, string? Description)> _described = [];
    private readonly List<Option> _common = [NamedCluster.Option, ClusterCommand.Json, ClusterCommand.Reason];

    public ReferencePage()
    {
        _text.Append("# The `baton` command\n");
        Paragraph(
            "This page is generated from the help. `baton COMMAND --help` adds each command's defaults, ranges, exit codes and rules.");
        Paragraph(CommandLine.Root.Description!);
        _text.Append('\n').Append(HelpNotes.Of(CommandLine.Root)).Append('\n');
        Paragraph("Most commands take the first two of these options, and most changes the third:");
        Describe(_common);
        foreach (var command in CommandLine.Root.Subcommands)
        {
            Paragraph($"## {command.Name}");

            // The options of a development cluster are left to --help.
            Add(command, hasOptions: command.Name != "local");
        }
    }

    public string Text => _text.ToString();

    private static string Brief(Symbol symbol) => RangeOrExitCodes().Replace(symbol.Description!, "");

    [GeneratedRegex(@"(?<=\.) (Exit code:|\d+[smh]? to \d).*$", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex RangeOrExitCodes();

    private static string UsageOf(Argument argument)
    {
        var name = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "…" : "");

        // The subcommands of topics and groups accept no name only to show their namesake.
        var isNeeded = argument.Parents.OfType<Command>().Any(
            c => c.Arguments[0] == argument && c.Parents.Any(parent => parent.Name is "topics" or "groups"));
        return isNeeded || argument.Arity.MinimumNumberOfValues > 0 ? name : $"[{name}]";
    }

    private static string UsageOf(Option option) => string.Join('|', option.Aliases.Prepend(option.Name))
        + (option.Arity.MinimumNumberOfValues > 0 ? $"={(option.HelpName ?? "value").ToUpperInvariant()}" : "");

    private void Add(Command command, bool hasOptions)
    {
        var options = command.Options.Where(o => hasOptions && !o.Hidden).Except(_common).ToList();
        var repeated = options.FindAll(o => _described.Contains((o.Name, o.Description)));
        string[] usage =
            [HelpNotes.PathOf(command)["baton ".Length..], .. command.Arguments.Select(UsageOf), .. repeated.Select(o => $"[{o.Name}]")];
        Paragraph($"**`{string.Join(' ', usage)}`**: {Brief(command)}");

        // An argument that takes a few words is explained by its name.
        Describe([.. command.Arguments.Where(a => a.Description!.Split(' ').Length > 7), .. options]);
        foreach (var subcommand in command.Subcommands.Where(c => !c.Hidden))
        {
            Add(subcommand, hasOptions);
        }
    }

    private void Describe(IEnumerable<Symbol> symbols)
    {
        var fresh = symbols.Where(s => _described.Add((s.Name, s.Description))).ToList();
        _text.Append(fresh.Count > 0 ? "\n" : "");
        foreach (var symbol in fresh)
        {
            var name = symbol is Option option ? UsageOf(option) : symbol.Name.ToUpperInvariant();
            Wrap($"- `{name}`: {Brief(symbol)}", indent: "  ");
        }
    }

    private void Paragraph(string text)
    {
        _text.Append('\n');
        Wrap(text, indent: "");
    }

    private void Wrap(string text, string indent)
    {
        while (text.Length > Columns)
        {
            var end = text.LastIndexOf(' ', Columns);
            _text.Append(text, 0, end).Append('\n');
            text = indent + text[(end + 1)..];
        }

        _text.Append(text).Append('\n');
    }
}
