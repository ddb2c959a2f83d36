using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Edge.Jobs;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Baton.Storage.Replicas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Runtime;

public sealed class NodeJobsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_has_no_background_work_outside_the_runner_and_stops_its_membership_before_what_that_uses()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1");

        var hosted = node.Services.GetServices<IHostedService>().Select(s => s.GetType())
            .Where(type => type.Namespace!.StartsWith("Baton.", StringComparison.Ordinal));

        // StdinWatch and HostedMeters exist only when their settings ask for them, and have no loop.
        Assert.Equal([typeof(JobRunner)], hosted);
        Assert.Equal(
            ["replica-deletion", "replica-disk", "audit-trail", "membership"],
            node.Services.GetRequiredService<RunningJobs>().Loops.Take(4).Select(loop => loop.Job.Name));
    }

    [Fact]
    public async Task A_new_job_that_fails_is_in_the_status_and_the_metrics_until_it_succeeds()
    {
        var job = new FailingJob();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane, "n1", b => b.Services.AddSingleton(job).AddJobs<FailingJob>());

        var problem = await ReportedAsync(node, "new");

        Assert.Equal((ServiceProblem.Job, "n1", "Fix it."), (problem.Kind, problem.Subject, problem.Fix));
        Assert.Matches(@"Job new .*node n1: It is broken\.$", problem.Cause);
        Assert.Equal(1, PrometheusText.Parse(await node.Client.GetStringAsync("metrics")).Value("baton_job_failing", ("name", "new")));
        job.IsBroken = false;
        await ClearedAsync(node);
    }

    [Fact]
    public async Task Retention_whose_deletes_are_refused_is_a_problem_until_they_pass()
    {
        var fault = new StorageFault { Kind = LogCallKind.Delete, Only = "t-0", Broken = true };
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        var node = await scene.AddConfiguredAsync(
            "n1", b => b.Services.AddSingleton<ILogInterceptor>(fault), ("Wal:MaxAttempts", "1"), ("Node:CleanupIntervalMs", "20"));
        await scene.KnownByAllAsync();
        var configs = new Dictionary<string, string> { ["retention.ms"] = "1", ["file.delete.delay.ms"] = "100" };
        await CatalogueScene.WriteAsync(node, new CreateTopic("t", 1, 1, configs));
        await node.AppendAsync("t-0", "one");

        Assert.Contains("on node n1 for t-0: ", (await ReportedAsync(node, "retention-compaction")).Cause, StringComparison.Ordinal);

        fault.Broken = false;
        await ClearedAsync(node);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_disk_that_hangs_is_a_problem_until_it_responds()
    {
        var responds = new TaskCompletionSource();
        using var disk = new ModelReplicaDisk { Gate = responds.Task };
        using var store = new ReplicaStore(disk, new ReplicaLogOptions(), TestMachine.Time, NullLogger.Instance);
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane, "n1", b => b.Services.AddSingleton(store));

        Assert.EndsWith("does not respond.", (await ReportedAsync(node, "replica-disk")).Cause, StringComparison.Ordinal);

        responds.SetResult();
        await ClearedAsync(node);
    }

    private static async Task<ServiceProblem> ReportedAsync(TestNode node, string job)
    {
        ServiceProblem? found = null;
        await Eventually.HoldsAsync(async () => (found = (await ProblemsAsync(node)).Find(IsOfJob)) is not null, $"{job} is reported");
        return found!;

        bool IsOfJob(ServiceProblem problem) => problem.Cause.StartsWith($"Job {job} ", StringComparison.Ordinal);
    }

    private static Task ClearedAsync(TestNode node) => Eventually.HoldsAsync(async () => await ProblemsAsync(node) is [], "all is well");

    private static Task<List<ServiceProblem>> ProblemsAsync(TestNode node) =>
        TestNode.OkAsync<List<ServiceProblem>>(node.Client.GetAsync("status/problems"));

    private sealed class FailingJob : IJobSource
    {
        public bool IsBroken { get; set; } = true;

        public IEnumerable<Job> Jobs() =>
        [
            new("new", "Fix it.", _ => IsBroken ? throw new IOException("It is broken.") : Task.CompletedTask)
            {
                Interval = TimeSpan.FromMilliseconds(10),
                Grace = TimeSpan.Zero,
            },
        ];
    }
}
