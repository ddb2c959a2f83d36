using Baton.Core.Api;
using Baton.Core.Replication;

namespace Baton.Cli.Tests;

/// <summary><c>pause</c> and <c>resume</c>, and what a cluster that is paused looks like.</summary>
public sealed class PauseCommandTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Until = new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly string Operator = $"{Environment.UserName}@{Environment.MachineName}";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;
    private readonly Operator _operator;
    private ScriptedControlPlane _server = null!;

    public PauseCommandTests() => _operator = new Operator(_folder, ScriptedControlPlane.Key);

    public async Task InitializeAsync()
    {
        _server = await ScriptedControlPlane.StartAsync();
        _operator.Environment["BATON_URL"] = $"{_server.Address}";
        _operator.Environment["BATON_ADMIN_KEY"] = ScriptedControlPlane.Key;
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_pause_says_who_wants_it_and_why_and_how_to_lift_it()
    {
        _server.Answer("/api/pause", Pause());

        var pause = await _operator.RunAsync("pause", "--for", "1h30m", "--reason", "Köln is being moved");
        var resume = await _operator.RunAsync("resume");

        Assert.Equal((0, 0), (pause.ExitCode, resume.ExitCode));
        Assert.Equal("Automatic failover is paused until 2030-01-02 03:04:05Z. To resume earlier: baton resume", pause.Lines.Single());
        Assert.Contains("deferred for n1", resume.Output, StringComparison.Ordinal);
        Assert.Equal(
            [("PUT /api/pause", Operator, "Köln is being moved", """{"forMs":5400000}"""), ("DELETE /api/pause", Operator, "", "")],
            _server.Orders);
    }

    [Fact]
    public async Task A_pause_without_a_reason_or_of_no_length_is_not_ordered()
    {
        foreach (var (words, arguments) in new (string, string[])[]
        {
            ("--reason", ["--for", "2h"]),
            ("--for is \"2 hours\": give 1m to 7d", ["--for", "2 hours", "--reason", "r"]),
            ("--for is \"8d\": give 1m to 7d", ["--for", "8d", "--reason", "r"]),
        })
        {
            var run = await _operator.RunAsync(["pause", .. arguments]);

            Assert.Equal(2, run.ExitCode);
            Assert.Contains(words, run.Error, StringComparison.Ordinal);
        }

        Assert.Empty(_server.Orders);
    }

    [Fact]
    public async Task Status_is_loud_about_a_pause()
    {
        var node = new NodeView("n1", new Uri("http://127.0.0.1:1"), 1, Failed: false, null, 1, DateTimeOffset.UtcNow);
        _server.Show(new TopologyView("a", 1, ClusterRole.Standalone, [node], []) { Pause = Pause() });

        var run = await _operator.RunAsync("status");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("FAILOVER PAUSED", run.Lines[0], StringComparison.Ordinal);
        var problem = Assert.Single(run.Lines, l => l.StartsWith("! ", StringComparison.Ordinal));
        Assert.Contains("by anna@ops1 until 2030-01-02 03:04:05Z", problem, StringComparison.Ordinal);
        Assert.Contains("(upgrade). Down since then, and not failed over: n1. `baton resume`", problem, StringComparison.Ordinal);
    }

    private static PauseView Pause() =>
        new(Until.AddHours(-1), Until, "anna@ops1", "upgrade", [new HeldBackView("n1", Until.AddMinutes(-5), "no heartbeat")]);
}
