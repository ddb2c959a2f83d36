using System.CommandLine;
using System.CommandLine.Parsing;
using Baton.Core.Runtime.Settings;

namespace Baton.DevHost.Commands;

/// <summary>A parsed command line, with errors that say what was probably meant.</summary>
/// <param name="Parsed">What to invoke if there is no error.</param>
/// <param name="Errors">One sentence each.</param>
public sealed record TypedLine(ParseResult Parsed, IReadOnlyList<string> Errors)
{
    /// <summary>Without response files: <c>@alice</c> is a word like any other.</summary>
    private static readonly ParserConfiguration Literal = new() { ResponseFileTokenReplacer = null };

    /// <summary>Parses a line. Where a command is expected, <c>help</c> means <c>--help</c>.</summary>
    public static TypedLine Parse(RootCommand root, string[] args)
    {
        ArgumentNullException.ThrowIfNull(root);
        ArgumentNullException.ThrowIfNull(args);
        var parsed = root.Parse(args, Literal);

        // A line that the shell is completing has no errors yet.
        if (root.Directives.Any(d => parsed.GetResult(d) is not null))
        {
            return new(parsed, []);
        }

        if (parsed.UnmatchedTokens is ["help", ..])
        {
            var at = Array.IndexOf(args, "help");
            string[] rest = [.. args[..at], .. args[(at + 1)..]];
            return new(root.Parse([.. rest, "--help"], Literal), Mistake(root.Parse(rest, Literal), rest) is { } wrong ? [wrong] : []);
        }

        if ((SplitWord(parsed, args) ?? ValueErrors.OfFlag(parsed, OptionWords(args))) is { } misread)
        {
            return new(parsed, [misread]);
        }

        // With --help or --version, the parser reports no errors and chooses their action.
        if (parsed.Errors.Count == 0 && parsed.Action != parsed.CommandResult.Command.Action)
        {
            return new(parsed, []);
        }

        if (Mistake(parsed, args) is { } mistake)
        {
            return new(parsed, [mistake]);
        }

        return parsed.Errors.Count > 0 && parsed.CommandResult.Command is { Action: null } parent
            ? new(parsed, [$"Give a command: {string.Join(", ", parent.Subcommands.Select(c => c.Name))}."])
            : new(parsed, [.. parsed.Errors.Select(ValueErrors.TextOf)]);
    }

    /// <summary>The command's options, and those that it inherits.</summary>
    internal static List<Option> OptionsInScope(CommandResult typed)
    {
        var options = typed.Command.Options.ToList();
        for (var parent = typed.Parent as CommandResult; parent is not null; parent = parent.Parent as CommandResult)
        {
            options.AddRange(parent.Command.Options.Where(o => o.Recursive));
        }

        return options;
    }

    // The parser takes an unknown option for an argument if the command has room for one.
    private static string? Mistake(ParseResult parsed, string[] args)
    {
        var options = OptionsOf(parsed.CommandResult);
        var command = parsed.CommandResult.Command;
        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(a => a.Tokens, (_, t) => t.Value).ToList();
        if (OptionWords(args).Where(arguments.Contains).Select(NameIn).FirstOrDefault() is { } unknown)
        {
            // Kafka's tools take --topic and --group.
            return command.Arguments.FirstOrDefault(a => unknown == $"--{a.Name}") is { } meant
                ? $"Unknown option '{unknown}'. Give the {meant.Name} without it, right after '{command.Name}'."
                : $"{UnknownOption(unknown, options)} If it is no option, put -- before it.";
        }

        // In `topics craete orders`, the mistyped subcommand was taken for the topic.
        if (parsed.UnmatchedTokens.Count > 0 && arguments is [var first]
            && Spelling.DidYouMean(first, command.Subcommands.Select(c => c.Name)) is { Length: > 0 } suggestion)
        {
            return $"Unknown command '{first}'.{suggestion}";
        }

        return parsed.UnmatchedTokens switch
        {
            [['-', _, ..] word, ..] => UnknownOption(NameIn(word), options),
            [var word, ..] when command.Subcommands.Count > 0 && command.Arguments.Count == 0 => UnknownCommand(word, command, options),
            [var word, ..] => $"Unexpected argument '{word}'.",
            _ => null,
        };
    }

    // The parser splits -n5 into -n and 5, but also -key into -k and "ey", and -hello into a request for help.
    private static string? SplitWord(ParseResult parsed, string[] args)
    {
        var options = OptionsOf(parsed.CommandResult);
        return OptionWords(args).Except(parsed.Tokens.Select(t => t.Value), StringComparer.Ordinal).Select(NameIn)
            .Where(name => name != "-help" && (name is ['-', 'h', _, ..] || options.Contains($"-{name}", StringComparer.Ordinal)))
            .Select(name => UnknownOption(name, options))
            .FirstOrDefault();
    }

    // A negative number, a lone dash and "- item" are data.
    private static IEnumerable<string> OptionWords(string[] args) => args.TakeWhile(word => word != "--")
        .Where(word => word.StartsWith('-') && word.TrimStart('-') is [var first, ..] && char.IsLetter(first));

    private static string UnknownOption(string name, List<string> options) => options.Contains(name, StringComparer.Ordinal)
        ? $"Option '{name}' belongs after the command's name."
        : $"Unknown option '{name}'.{Spelling.DidYouMean(name, options)}";

    private static string UnknownCommand(string word, Command parent, List<string> options)
    {
        var nested = parent.Subcommands.Where(c => c.Subcommands.Any(inner => inner.Name == word)).Select(c => $"{c.Name} {word}");
        var meant = nested.FirstOrDefault() ?? Spelling.Closest(word, parent.Subcommands.Select(c => c.Name).Concat(options));
        return $"Unknown command '{word}'.{(meant is null ? "" : $" Did you mean '{meant}'?")}";
    }

    // Without the value, which may be a secret.
    private static string NameIn(string option) => option.Split('=', 2)[0];

    private static List<string> OptionsOf(CommandResult typed) =>
        [.. OptionsInScope(typed).Where(o => !o.Hidden).SelectMany(o => o.Aliases.Prepend(o.Name))];
}
