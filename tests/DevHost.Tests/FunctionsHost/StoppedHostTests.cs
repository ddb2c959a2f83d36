using System.Diagnostics;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Commands;
using Baton.DevHost.FunctionsHost;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Tests.FunctionsHost;

public sealed class StoppedHostTests(AzuriteFixture azurite) : IClassFixture<AzuriteFixture>, IAsyncLifetime
{
    private readonly string _storage = azurite.NewAccount();
    private readonly TestQueues _queues = TestQueues.Start();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _queues.DisposeAsync();

    [Fact, Tier(Tier.Nightly)]
    public async Task An_app_that_ended_is_started_again_and_the_third_end_stops_the_host()
    {
        await using var host = await HostUnderTest.StartAsync(_storage, _queues);

        for (var i = 0; i < 2; i++)
        {
            var worker = host.Host.WorkerPid;
            await ExitAsync(host);
            await HostUnderTest.UntilAsync("another worker runs", () => host.Host.WorkerPid != worker);
            Assert.NotEmpty(await HostUnderTest.StartAsync(host.Http, "Greet"));
        }

        await ExitAsync(host);
        await host.Host.WaitForShutdownAsync(CancellationToken.None).WaitAsync(HostUnderTest.Patience);
        Assert.Contains("third time", host.Host.StopReason, StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_host_that_stops_ends_its_worker_and_leaves_messages_to_the_next()
    {
        int worker;
        await using (var first = await HostUnderTest.StartAsync(_storage, _queues))
        {
            worker = first.Host.WorkerPid;

            // Its function waits for a second one.
            await _queues.SendAsync("meeting", "one");
            await HostUnderTest.UntilAsync(
                "it is being handled", async () => await first.Http.GetStringAsync(new Uri("/api/Waiting", UriKind.Relative)) == "1");
        }

        Assert.Throws<ArgumentException>(() => Process.GetProcessById(worker));
        await using var second = await HostUnderTest.StartAsync(_storage, _queues);
        await _queues.SendAsync("meeting", "three");
        await HostUnderTest.UntilAsync("both are handled", () => _queues.Count("meeting") == 0);
        Assert.Empty(await _queues.DeadLettersAsync("meeting"));
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData("Say:before:1")]
    [InlineData("Say:after:1")]
    public async Task What_a_killed_host_was_doing_the_next_one_does(string crashAt)
    {
        string id;
        await using (var first = await StartProcessAsync(CrashPoint.Parse(crashAt)))
        {
            using var http = Client(first.Address);
            id = await HostUnderTest.StartAsync(http, "Greet");
            await first.Process.WaitForExitAsync(CancellationToken.None).WaitAsync(HostUnderTest.Patience);
            Assert.Equal(128 + 9, first.Process.ExitCode);
        }

        await using var second = await StartProcessAsync(crashAt: null);
        using var next = Client(second.Address);
        Assert.Equal(("Completed", "Hello Tokyo"), await HostUnderTest.EndedAsync(next, id));
    }

    private static HttpClient Client(Uri address) =>
        new() { BaseAddress = address, DefaultRequestHeaders = { { "x-functions-key", HostUnderTest.Keys.System } } };

    private static async Task ExitAsync(HostUnderTest host)
    {
        try
        {
            using var answer = await host.Http.PostAsync(new Uri("/api/Exit", UriKind.Relative), null);
        }
        catch (HttpRequestException)
        {
            // The host may be gone before it has answered.
        }
    }

    private async Task<HostProcess> StartProcessAsync(CrashPoint? crashAt)
    {
        var options = new HostCommandOptions(
            HostUnderTest.App, 0, _storage, _queues.ConnectionString, HostUnderTest.Settings(),
            HostUnderTest.Keys.Function, HostUnderTest.Keys.Master, HostUnderTest.Keys.System, crashAt);
        var process = ChildProcess.Start(new ChildProcessStart(
            "host",
            Path.Combine(AppContext.BaseDirectory, "Baton.DevHost"),
            [HostCommand.Name],
            Environment: new Dictionary<string, string>(StringComparer.Ordinal)
            {
                [HostCommand.OptionsVariable] = JsonSerializer.Serialize(options, BatonJson.Options),
            }));
        var line = await process.WaitForLineAsync(
            l => l.StartsWith(HostCommand.ReadyMark, StringComparison.Ordinal), HostUnderTest.Patience, CancellationToken.None);
        return new HostProcess(process, new Uri(line[HostCommand.ReadyMark.Length..].Trim()));
    }

    private sealed record HostProcess(ChildProcess Process, Uri Address) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Process.DisposeAsync();
    }
}
