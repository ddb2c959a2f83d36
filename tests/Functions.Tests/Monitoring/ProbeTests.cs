using System.Text;
using Azure.Data.Tables;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Deployment.Rollout;
using Baton.Functions.Monitoring;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Deployment;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Monitoring;

/// <summary>As in Azure, the queues' functions run in another instance than the HTTP functions.</summary>
public sealed class ProbeTests(ModelAccounts storage) : IClassFixture<ModelAccounts>, IAsyncLifetime
{
    private static readonly string[] Queues = [QueueNames.Urgent, QueueNames.Routine];

    private ControlPlane _http = null!;
    private ControlPlane _handlers = null!;

    public async ValueTask InitializeAsync()
    {
        _http = await ControlPlane.StartAsync(storage.NewAccount());
        _handlers = await ControlPlane.StartAsync(_http.Account);
    }

    public async ValueTask DisposeAsync()
    {
        await _http.DisposeAsync();
        await _handlers.DisposeAsync();
    }

    [Fact]
    public async Task A_probe_passes_on_a_paused_secondary_and_starts_no_other_work()
    {
        await _http.AsSecondaryAsync();
        var pause = await _http.SendAsync("PUT pause", """{"forMs": 600000}""", (BatonHeaders.Reason, "maintenance"));
        Assert.True((await _http.StateAsync()).IsPausedAt(_http.Time.GetUtcNow()), pause.Body);
        _http.ClearCalls();
        _handlers.ClearCalls();

        Assert.Empty(await PendingAsync(await ProbeAsync(Queues)));

        foreach (var c in _http.Storage.Calls.Concat(_handlers.Storage.Calls))
        {
            Assert.EndsWith(" Operations", c, StringComparison.Ordinal);
        }

        Assert.Empty(Queues.SelectMany(_handlers.Sent.In));
        Assert.Empty(_handlers.Engine.InstanceIds);
    }

    [Fact]
    public async Task A_late_or_repeated_message_neither_passes_a_later_probe_nor_undoes_one()
    {
        var (first, second) = (await ProbeAsync([QueueNames.Routine]), await ProbeAsync([QueueNames.Routine]));
        var sent = _http.Sent.In(QueueNames.Urgent);

        await DeliverAsync(QueueNames.Urgent, sent[0]);
        Assert.Empty(await PendingAsync(first));
        Assert.Equal([QueueNames.Urgent], await PendingAsync(second));

        await DeliverAsync(QueueNames.Urgent, sent[1]);
        await DeliverAsync(QueueNames.Urgent, sent[0]);
        Assert.Empty(await PendingAsync(second));
    }

    [Fact]
    public async Task A_later_probe_passes_one_whose_messages_were_lost()
    {
        var lost = await ProbeAsync([]);
        Assert.Equal(Queues, await PendingAsync(lost));

        await ProbeAsync(Queues);

        Assert.Empty(await PendingAsync(lost));
    }

    [Fact]
    public async Task A_probe_that_was_never_started_is_not_found_and_passes_no_other()
    {
        await DeliverAsync(QueueNames.Urgent, """{"probe": 1}""");

        Assert.Equal(Queues, await PendingAsync(await ProbeAsync([])));
        Assert.Equal(404, (await _http.SendAsync("GET probes/0")).Status);
        Assert.Equal(404, (await _http.SendAsync("GET probes/2")).Status);
    }

    [Fact]
    public async Task Many_probes_leave_one_row_and_a_fixed_number_of_orchestrations()
    {
        var concurrent = await Task.WhenAll(ProbeAsync([]), ProbeAsync([]), ProbeAsync([]));
        for (var i = 0; i < ProbeStart.KeptOrchestrations; i++)
        {
            await ProbeAsync(Queues);
        }

        Assert.Distinct(concurrent);
        Assert.Equal(ProbeStart.KeptOrchestrations, _http.Engine.InstanceIds.Count);
        Assert.Single(await _http.Get<ControlPlaneTables>().Operations.QueryAsync<TableEntity>().ToListAsync());
    }

    [Fact]
    public async Task A_failed_send_names_its_queue()
    {
        _http.Sent.Away = true;

        var response = await _http.SendAsync("POST probes");

        Assert.Equal(503, response.Status);
        Every.Item(Queues, q => Assert.Contains($"Failed to send the probe to {q}.", response.Problem.Detail, StringComparison.Ordinal));
        Assert.DoesNotContain("durable", response.Problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_deployment_check_fails_with_exactly_the_part_that_does_not_run()
    {
        using var host = new HookHost();
        host.Only = nameof(DeploymentCheck);
        host.Variables["BATON_NODES"] = "1";
        (host.Vault["client-secret"], host.Vault["function-key"]) = ("client", "function");
        host.Script("POST /metadata/commands", (409, """{"code": "ReplicateViolation"}"""));
        host.Script("GET /metadata/topics", (200, """{"topics": []}"""));

        foreach (var broken in ProbePart.All)
        {
            _http.Engine.LoseAt = broken == ProbePart.Durable
                ? new Loss(nameof(RecordProbe), After: false, _http.Engine.Runs(nameof(RecordProbe)) + 1)
                : null;
            await ScriptAsync(await ProbeAsync(Queues.Where(q => q != broken.Name)));

            Assert.Equal(
                $"Failed to probe the control plane: {broken.Name} did not handle the probe. {broken.Advice}\n",
                await host.FailsAsync(service: null, "postdeploy"));
        }

        var healthy = await ProbeAsync(Queues);
        await ScriptAsync(healthy);
        Assert.StartsWith("The cluster works", await host.PassesAsync(service: null, "postdeploy"), StringComparison.Ordinal);

        host.Script($"GET /api/probes/{healthy}", (200, """{"parts": []}"""));
        Assert.Contains("unexpected response", await host.FailsAsync(service: null, "postdeploy"), StringComparison.Ordinal);

        async Task ScriptAsync(long id)
        {
            var body = (await _http.SendAsync($"GET probes/{id}")).Body;
            host.Script("POST /api/probes", (202, body));
            host.Script($"GET /api/probes/{id}", (200, body));
        }
    }

    private async Task<long> ProbeAsync(IEnumerable<string> delivered)
    {
        var response = await _http.SendAsync("POST probes");
        Assert.Equal(202, response.Status);
        var id = response.Read<TriggerProbeView>().Id;
        await Task.WhenAll([_http.Engine.EndOfAsync($"probe-{id}"), .. delivered.Select(q => DeliverAsync(q, _http.Sent.In(q)[^1]))]);
        return id;
    }

    private async Task DeliverAsync(string queue, string message)
    {
        var body = Encoding.UTF8.GetBytes(message);
        Assert.Null(queue == QueueNames.Urgent
            ? (await _handlers.HandleAsync(body)).DeadLetter
            : (await _handlers.RunAsync((RoutineReconcile f) => f.RunAsync(body, _handlers.Engine, default))).DeadLetter);
    }

    private async Task<IEnumerable<string>> PendingAsync(long id) =>
        (await _http.SendAsync($"GET probes/{id}")).Read<TriggerProbeView>().Parts.Where(p => !p.Passed).Select(p => p.Name);
}
