using Baton.DevHost.Commands;

namespace Baton.DevHost.Tests.Commands;

/// <summary>Options that are wrong: found before anything is started.</summary>
public sealed class OptionTests
{
    [Fact]
    public void Every_option_that_takes_a_number_says_which_when_it_gets_a_text_or_one_that_is_too_large()
    {
        var root = DevHostCommand.Create();
        var numbers = root.Subcommands.Append(root)
            .SelectMany(c => c.Options, (command, option) => (Command: command, Option: option))
            .Where(o => o.Option.ValueType == typeof(int) || o.Option.ValueType == typeof(int?))
            .ToList();
        Assert.True(numbers.Count >= 11, "those of all commands");

        foreach (var (command, option) in numbers)
        {
            foreach (var wrong in new[] { "x", "5s", "", "2147483648" })
            {
                string[] arguments = [.. command == root ? Array.Empty<string>() : [command.Name], option.Name, wrong];

                var error = Assert.Single(root.Parse(arguments).Errors).Message;

                Assert.StartsWith($"{option.Name} is \"{wrong}\": give a whole number from ", error, StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("--nodes is \"17\": give a whole number from 1 to 16.", "--nodes", "17")]
    [InlineData("--port is \"0\": give a whole number from 1 to 65535.", "--port", "0")]
    [InlineData("--messages is \"0\": give a whole number from 1 to 100000.", "demo", "--messages", "0")]
    [InlineData("--delay is \"9\": give 10s to 1m;", "demo", "--automatic", "--delay", "9")]
    [InlineData("--cluster is \"Orders\": give 1 to 55 of a-z", "--cluster", "Orders")]
    [InlineData("--cluster is \"my_views\": give 1 to 55 of a-z", "--cluster", "my_views")]
    [InlineData("--cluster is \"a23456789-", "--cluster", "a23456789-123456789-123456789-123456789-123456789-123456")]
    [InlineData("--storage-profile is \"aws\": give azure or none.", "--storage-profile", "aws")]
    [InlineData("--storage-profile is \"aws\": give azure or none.", "demo", "--storage-profile", "aws")]
    [InlineData("--data is \"\": give the path of a folder.", "chaos", "--data", "")]
    public void A_value_that_nothing_can_be_started_with_is_named_with_the_fix(string expected, params string[] arguments) =>
        Assert.StartsWith(expected, Assert.Single(DevHostCommand.Create().Parse(arguments).Errors).Message, StringComparison.Ordinal);

    [Fact]
    public void A_cluster_id_may_be_as_long_as_what_is_named_after_it_allows() =>
        Assert.Empty(DevHostCommand.Create().Parse(["--cluster", "a23456789-123456789-123456789-123456789-123456789-12345"]).Errors);

    [Fact]
    public void A_folder_that_nothing_can_be_written_to_is_named_before_anything_is_started()
    {
        var file = typeof(OptionTests).Assembly.Location;

        var refusal = Assert.Throws<WrongOptionException>(() => DataOption.Prepare(new DirectoryInfo(file)));

        Assert.StartsWith("--data is \"", refusal.Message, StringComparison.Ordinal);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("--nodes is \"x\": give a whole number from 1 to 16. See --help.", "--nodes", "x")]
    [InlineData(
        "--gateway-port is \"7071\": the control plane of cluster a already uses that port. Choose a different one.",
        "--gateway-port",
        "7071")]
    [InlineData("--delay is \"10\": it needs --automatic.", "demo", "--delay", "10")]
    [InlineData("--as-deployed is \"true\": it needs --automatic.", "demo", "--as-deployed")]
    [InlineData("--messages is \"5\": --automatic writes until the demo ends.", "demo", "--automatic", "--messages", "5")]
    public async Task It_ends_with_exit_code_2_and_one_line(string expected, params string[] arguments)
    {
        await using var devHost = DevHostProcess.Start(arguments);

        await devHost.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(2, devHost.ExitCode);
        Assert.StartsWith(expected, Assert.Single(devHost.LastLines().Split('\n')), StringComparison.Ordinal);
    }
}
