using Baton.Core.Api;
using Baton.Core.Replication;

namespace Baton.Cli.Tests;

/// <summary>What <c>baton doctor</c> says of webhooks, by the timeline.</summary>
public sealed class WebhookFindingTests : IAsyncLifetime
{
    private const string Failed = "Webhook cluster.primary (msg_1) could not be delivered: hooks.example returned HTTP 500.";
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;
    private ScriptedControlPlane _server = null!;

    public async Task InitializeAsync()
    {
        _server = await ScriptedControlPlane.StartAsync();
        _server.Show(new TopologyView("a", 1, ClusterRole.Standalone, [], []));
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(true, "hookFailed", "hookFailed")]
    [InlineData(false, "hookDelivered", "hookFailed")]
    public async Task The_doctor_names_a_webhook_that_fails_until_one_is_taken(bool isNamed, params string[] newestFirst)
    {
        _server.Answer("/api/timeline", newestFirst.Select((kind, i) => new
        {
            id = $"entry-{i}",
            kind,
            at = DateTimeOffset.UtcNow.AddMinutes(-1 - i),
            summary = kind == "hookFailed" ? Failed : "Something else.",
        }).ToArray());
        _server.Answer("/api/queues", Array.Empty<object>());
        var someone = new Operator(_folder, ScriptedControlPlane.Key);
        someone.Environment["BATON_URL"] = $"{_server.Address}";
        someone.Environment["BATON_FUNCTION_KEY"] = ScriptedControlPlane.Key;

        var run = await someone.RunAsync("doctor");

        Assert.Equal(isNamed, run.Lines.Any(l => l.StartsWith($"WRONG  webhooks: {Failed}", StringComparison.Ordinal)));
        Assert.Contains(run.Lines, l => l.StartsWith("ok     queues", StringComparison.Ordinal));
    }
}
