extern alias cli;

using System.CommandLine;
using System.Reflection;
using Baton.DevHost.Commands;
using cli::Baton.Cli;
using cli::Baton.Cli.Runtime.Connections;

namespace Baton.Cli.Tests;

public sealed class CommandTreeTests
{
    [Fact]
    public async Task Each_note_ends_the_help_of_its_command()
    {
        var commands = WithSubcommands(CommandLine.Root).Where(command => HelpNotes.Of(command) is not null).ToList();

        Assert.NotEmpty(commands);
        foreach (var command in commands)
        {
            var run = await BatonProgram.CallAsync([], [.. HelpNotes.PathOf(command).Split(' ').Skip(1), "--help"]);

            Assert.EndsWith(HelpNotes.Of(command), run.Output.TrimEnd(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Each_command_that_goes_to_the_primary_exists()
    {
        var paths = WithSubcommands(CommandLine.Root).Select(HelpNotes.PathOf);

        Assert.Empty(PrimaryCommands.Paths.Select(path => $"baton {path}").Except(paths, StringComparer.Ordinal));
    }

    /// <summary>It reads the source, since a command that is made twice changes the options that all tests share.</summary>
    [Fact]
    public void Every_command_is_added_to_a_parent()
    {
        var files = Directory.EnumerateFiles(Path.Combine(DocsPage.Root, "src", "Cli"), "*.cs", SearchOption.AllDirectories);
        var source = string.Concat(files.Select(File.ReadAllText));
        var factories = (
            from type in typeof(CommandLine).Assembly.GetTypes()
            from method in type.GetMethods(BindingFlags.Public | BindingFlags.Static)
            where method.ReturnType == typeof(Command) && method.GetParameters().Length == 0 && !method.IsSpecialName
            select $"{type.Name}.{method.Name}()").ToList();

        // Classes in different folders may have the same name.
        var missing = factories.CountBy(call => call, StringComparer.Ordinal)
            .Where(call => source.AsSpan().Count(call.Key) < call.Value)
            .Select(call => call.Key)
            .ToList();

        Assert.NotEmpty(factories);
        Assert.True(missing.Count == 0, $"Add these to CommandLine.Root, or to their parent command: {string.Join(", ", missing)}");
    }

    /// <summary>DevHost's commands are those below <c>local</c>.</summary>
    [Theory]
    [InlineData("2,147")]
    [InlineData("99999999999999999999")]
    [InlineData("many")]
    public void An_error_in_any_typed_value_has_its_name_the_value_and_what_is_expected(string value)
    {
        var lines = TypedValues(CommandLine.Root, [], value).ToList();

        Assert.Contains(lines, line => line.Name == "--to-offset");
        Assert.Contains(lines, line => line.Name == "--nodes");
        Every.Item(lines, line =>
        {
            var errors = TypedLine.Parse(CommandLine.Root, line.Words).Errors;
            Assert.Contains(errors, error => error.StartsWith($"{line.Name} is \"{value}\": give ", StringComparison.Ordinal));
            Assert.DoesNotContain(errors, error => error.Contains("System.", StringComparison.Ordinal));
        });
    }

    private static IEnumerable<(string Name, string[] Words)> TypedValues(Command command, string[] path, string value)
    {
        string[] required = [.. command.Arguments.Where(a => a.Arity.MinimumNumberOfValues > 0).Select(_ => "x")];
        required = command.Name == "pause" ? ["--reason", "x"] : required;
        foreach (var option in command.Options.Where(o => IsTyped(o.ValueType) && o.Action is null))
        {
            yield return (option.Name, [.. path, .. required, $"{option.Name}={value}"]);
        }

        foreach (var (index, argument) in command.Arguments.Index().Where(a => IsTyped(a.Item.ValueType)))
        {
            yield return (argument.Name, [.. path, .. Enumerable.Repeat("x", index), value]);
        }

        foreach (var line in command.Subcommands.SelectMany(inner => TypedValues(inner, [.. path, inner.Name], value)))
        {
            yield return line;
        }

        static bool IsTyped(Type type) => type != typeof(string) && type != typeof(string[]) && type != typeof(DirectoryInfo);
    }

    private static IEnumerable<Command> WithSubcommands(Command command) =>
        command.Subcommands.SelectMany(WithSubcommands).Prepend(command);
}
