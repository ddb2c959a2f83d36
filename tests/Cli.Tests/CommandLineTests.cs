extern alias cli;

using System.Diagnostics;
using cli::Baton.Cli.Cluster.Operations;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests;

/// <summary>Arguments, prompts and signals, which need no cluster.</summary>
public sealed class CommandLineTests : IDisposable
{
    private const string Key = "the-function-key", Signature = "c2VjcmV0", Blob = "https://third.example/witness/pair";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;
    private readonly Operator _operator;

    public CommandLineTests() => _operator = new Operator(_folder, Key, Signature);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("--reason", "pause", "--for", "2h")]
    [InlineData("--for is \"120\": give 1m to 7d", "pause", "--for", "120", "--reason", "r")]
    [InlineData("--for is \"8d\": give 1m to 7d", "pause", "--for", "8d", "--reason", "r")]
    [InlineData("5GB", "rpo", "5GB", "--yes")]
    [InlineData("86400000", "rpo", "86400001", "--yes")]
    [InlineData("give 10s to 1h", "witness", "set", "--yes", "--delay", "9s")]
    [InlineData("See --help", "witness", "set", "--yes", Blob, $"{Blob}?sv=2025&sig={Signature}")]
    public async Task An_invalid_argument_is_rejected_before_a_cluster_is_chosen(string error, params string[] arguments)
    {
        var run = await _operator.RunAsync(arguments);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.EndsWith("See --help.", run.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stauts", "Unknown command 'stauts'. Did you mean 'status'?")]
    [InlineData("help stauts", "Unknown command 'stauts'. Did you mean 'status'?")]
    [InlineData("wal verfy", "Unknown command 'verfy'. Did you mean 'verify'?")]
    [InlineData("topics craete orders --partitions 3", "Unknown command 'craete'. Did you mean 'create'?")]
    [InlineData("demo", "Unknown command 'demo'. Did you mean 'local demo'?")]
    [InlineData("version", "Unknown command 'version'. Did you mean '--version'?")]
    [InlineData("banana", "Unknown command 'banana'.")]
    [InlineData("wal", "Give a command: verify, dump, history.")]
    [InlineData("status --wacth", "Unknown option '--wacth'. Did you mean '--watch'?")]
    [InlineData("local --nodse=3", "Unknown option '--nodse'. Did you mean '--nodes'?")]
    [InlineData("topics --jsno", "Unknown option '--jsno'. Did you mean '--json'? If it is no option, put -- before it.")]
    [InlineData("topics create --dry-run", "Unknown option '--dry-run'. If it is no option, put -- before it.")]
    [InlineData("topics produce t --acks=all hello", "Unknown option '--acks'. If it is no option, put -- before it.")]
    [InlineData("topics produce t -Xacks=all", "Unknown option '-Xacks'. If it is no option, put -- before it.")]
    [InlineData("topics produce t -key k hello", "Unknown option '-key'. Did you mean '--key'?")]
    [InlineData("groups reset --group g --to-latest", "Unknown option '--group'. Give the group without it, right after 'reset'.")]
    [InlineData("users ann remove bob", "Unexpected argument 'ann'.")]
    [InlineData("topics produce t -header a=b", "Unknown option '-header'. Did you mean '--header'?")]
    [InlineData("topics produce t -hooray", "Unknown option '-hooray'.")]
    [InlineData("--cluster a status", "Option '--cluster' belongs after the command's name.")]
    [InlineData(
        "groups reset g --to-offset 2,147", "--to-offset is \"2,147\": give a whole number of at most 18 digits, without separators.")]
    [InlineData("groups delete g --yes=no", "--yes is \"no\": give true or false.")]
    [InlineData("drill --kafka-tls off", "--kafka-tls is \"off\": give true or false.")]
    [InlineData("completion pwsh", "shell is \"pwsh\": give bash, zsh or fish.")]
    [InlineData("status now", "Unexpected argument 'now'.")]
    public async Task A_mistyped_line_gets_one_sentence_and_a_suggestion(string line, string expected)
    {
        var run = await _operator.RunAsync(line.Split(' '));

        Assert.Equal((2, $"{expected} See --help."), (run.ExitCode, run.Error.TrimEnd()));
    }

    [Theory]
    [InlineData("rpo", "5s")]
    [InlineData("rpo", "5000")]
    [InlineData("pause", "--for", "1H", "--reason", "r")]
    [InlineData("witness", "set", "--delay", "1.5 min", "--wait", "2m")]
    [InlineData("promote", "--primary-timeout", "2s")]
    [InlineData("doctor", "--probe-timeout", "90")]
    [InlineData("topics", "--", "--jsno")]
    [InlineData("topics", "tail", "t", "-n5")]
    [InlineData("topics", "delete", "t", "--yes=false")]
    [InlineData("topics", "produce", "t", "--", "--json=maybe")]
    [InlineData("users", "ann")]
    [InlineData("users", "remove", "add")]
    public async Task A_valid_line_gets_as_far_as_the_choice_of_a_cluster(params string[] arguments) =>
        Assert.StartsWith("No cluster was specified.", (await _operator.RunAsync(arguments)).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("help", "--help")]
    [InlineData("help status", "status --help")]
    [InlineData("help wal dump", "wal dump --help")]
    [InlineData("users help", "users --help")]
    [InlineData("wal help", "wal --help")]
    public async Task Help_is_a_command_too(string line, string same)
    {
        var run = await _operator.RunAsync(line.Split(' '));

        Assert.Equal((0, (await _operator.RunAsync(same.Split(' '))).Output), (run.ExitCode, run.Output));
        Assert.Contains("Usage:", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_cluster_it_says_how_to_connect_one()
    {
        var none = await _operator.RunAsync("status");
        var unknown = await _operator.RunAsync("status", "--cluster", "prod");

        Assert.Equal((2, 2), (none.ExitCode, unknown.ExitCode));
        Assert.Contains("baton connect", none.Error, StringComparison.Ordinal);
        Assert.Matches("^--cluster is \"prod\": no cluster .*connected", unknown.Error);
    }

    [Fact]
    public async Task A_line_that_is_being_typed_is_completed()
    {
        var run = await _operator.RunAsync("[suggest:9]", "baton swi");

        Assert.Equal((0, "switchover\n"), (run.ExitCode, run.Output));
    }

    [Theory]
    [InlineData("orders\n", true, "Type orders to go on: ")]
    [InlineData("\uFEFForders\r\n", true, "Type orders to go on: ")]
    [InlineData("y\n", false, "the name does not match")]
    [InlineData("", false, "Use --yes")]
    public async Task Only_the_typed_name_confirms(string input, bool isConfirmed, string error)
    {
        using var terminal = new Terminal(input);

        Assert.Equal(isConfirmed, await Confirmation.AskAsync(terminal.Command, "orders", "It will be deleted.", CancellationToken.None));
        Assert.Contains(error, terminal.Error, StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Unix)]
    public async Task Ctrl_C_leaves_an_operation_running_and_says_how_to_follow_it()
    {
        await using var proxy = await TlsServer.StartAsync();
        proxy.Respond = context => Results.StatusCode(503).ExecuteAsync(context);
        _operator.Environment["BATON_URL"] = $"{proxy.Address}";
        _operator.Environment["BATON_FUNCTION_KEY"] = Key;
        using var process = _operator.Start("operation", "move-1", "--wait");
        var first = await process.StandardOutput.ReadLineAsync();

        // A process that was started in the background ignores SIGINT. The program handles SIGTERM in the same way.
        using (var interrupt = Process.Start("/bin/kill", ["-TERM", $"{process.Id}"]))
        {
            await interrupt.WaitForExitAsync();
        }

        var run = await _operator.EndAsync(process);
        Assert.Matches("operation continues.*control plane", first);
        Assert.Equal(2, run.ExitCode);
        Assert.Matches(@"^.*move-1 continues.*baton operation move-1 --wait\n\z", run.Error);
    }
}
