using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Functions.Cluster;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Pairs;

/// <summary>Cluster b is the source of a, and a is promoted in its place.</summary>
public sealed class SupersessionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly SalvageList Two = new(80, 2, [new SalvageRange(71, 72, 2)]);

    [Fact]
    public async Task The_first_report_of_a_promoted_target_supersedes_the_cluster_and_nodes_hear_of_it_at_the_same_version()
    {
        await using var plane = await SourceAsync();
        Assert.Equal(new ReplicateStanding(1, Replicates: true), await StandingAsync(plane));

        await plane.ReportAsync("ch1", "a", await DepartedAsync(plane, "ch1"));
        await plane.ReportAsync("ch1", "a", await DepartedAsync(plane, "ch1"));
        await plane.ReportAsync("ch2", "a", await DepartedAsync(plane, "ch2"));

        var standing = await StandingAsync(plane);
        Assert.Equal((1, true, "a", 900L, true), (standing.Version, standing.Replicates, standing.Superseded!.By, standing.Superseded.BroadcastId, standing.Superseded.RefusesWrites));
        Every.Item((await plane.TasksAsync()).Tasks, t => Assert.Equal(CdcTaskState.Superseded, t.State));
        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Superseded);
        Assert.Equal("a", (await plane.CallAsync<ReplicateConfigurationRead>((f, r) => f.RunAsync(r, default))).Read<ReplicateConfigurationView>().Superseded!.By);
        var joined = (await plane.JoinAsync("n1", NodeNetwork.EndpointOf("n1"))).Read<JoinNodeResponse>();
        Assert.Equal(standing, joined.Replication);
    }

    [Fact]
    public async Task A_report_that_died_behind_the_row_is_completed_by_its_repeat()
    {
        await using var plane = await SourceAsync();
        plane.Storage.Before = call =>
        {
            if (call.EndsWith(" ReplicateConfig", StringComparison.Ordinal) && !call.StartsWith("GET", StringComparison.Ordinal))
            {
                plane.Storage.Before = null;
                throw new IOException("the storage is away");
            }

            return Task.CompletedTask;
        };
        var report = await DepartedAsync(plane, "ch1");
        await Assert.ThrowsAnyAsync<Exception>(() => plane.ReportAsync("ch1", "a", report));
        Assert.Null((await plane.Configurations.ReadAsync(default)).Superseded);

        await plane.ReportAsync("ch1", "a", report);

        Assert.Equal("a", (await plane.Configurations.ReadAsync(default)).Superseded!.By);
        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Superseded);
    }

    [Fact]
    public async Task A_superseded_cluster_refuses_broadcasts()
    {
        var body = new CreateBroadcastRequest("drop", ["ch1_v1"]);
        await using var refusing = await SourceAsync();
        await refusing.ReportAsync("ch1", "a", await DepartedAsync(refusing, "ch1"));
        var refused = await refusing.CallAsync<BroadcastCreate>((f, r) => f.RunAsync(r, refusing.Engine, default), body);

        Assert.Equal(409, refused.Status);
        Assert.Contains("Cluster a was promoted", refused.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Attached_again_it_is_superseded_no_longer_and_a_late_report_does_not_bring_that_back()
    {
        await using var plane = await SourceAsync();
        var report = await DepartedAsync(plane, "ch1") with { Salvage = Two };
        await plane.ReportAsync("ch1", "a", report);

        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.AToB)).Status);
        await plane.ReportAsync("ch1", "a", report);
        await plane.ReportAsync("ch2", "a", await DepartedAsync(plane, "ch2"));

        Assert.Null((await plane.Configurations.ReadAsync(default)).Superseded);
        Assert.Equal(CdcTaskState.Ended, (await plane.TasksAsync()).Tasks[0].State);
        var salvage = await SalvageAsync(plane);
        Assert.Null(salvage.Superseded);
        Assert.Equal(2, salvage.Channels.Single(c => c.Channel == "ch1").Salvage!.Count);
    }

    [Fact]
    public async Task Kept_and_given_the_same_target_again_it_has_new_tasks_and_reports_of_the_old_ones_are_refused()
    {
        await using var plane = await SourceAsync();
        var report = await DepartedAsync(plane, "ch1");
        await plane.ReportAsync("ch1", "a", report);

        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.BAlone)).Status);
        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.BToA)).Status);
        var late = await plane.CallReportAsync("ch1", "a", report);

        Assert.Equal((409, "Conflict"), (late.Status, late.Body.Contains("\"Conflict\"", StringComparison.Ordinal) ? "Conflict" : ""));
        Assert.Null((await plane.Configurations.ReadAsync(default)).Superseded);
        Every.Item((await plane.TasksAsync()).Tasks, t => Assert.Equal(CdcTaskState.Running, t.State));
    }

    [Fact]
    public async Task A_report_that_an_operators_configuration_overtakes_does_not_supersede_the_cluster()
    {
        await using var plane = await SourceAsync();
        var report = await DepartedAsync(plane, "ch1");
        plane.Storage.Before = async call =>
        {
            // Between the task's row and the configuration's.
            if (call.EndsWith(" ReplicateConfig", StringComparison.Ordinal) && !call.StartsWith("GET", StringComparison.Ordinal))
            {
                plane.Storage.Before = null;
                Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.BAlone)).Status);
            }
        };

        await plane.ReportAsync("ch1", "a", report);

        Assert.Null((await plane.Configurations.ReadAsync(default)).Superseded);
        Assert.Equal(CdcTaskState.Ended, (await plane.TasksAsync()).Tasks[0].State);
    }

    [Fact]
    public async Task A_superseded_cluster_rejects_its_old_direction_with_longer_lists_and_stays_superseded()
    {
        await using var plane = await SourceAsync();
        await plane.ReportAsync("ch1", "a", await DepartedAsync(plane, "ch1"));

        var answer = await plane.UpdateAckedAsync(await GrownAsync(plane, Clusters.BToA));

        Assert.Equal(409, answer.Status);
        Assert.Contains("Attach this cluster to a", answer.Body, StringComparison.Ordinal);
        Assert.NotNull((await plane.Configurations.ReadAsync(default)).Superseded);
    }

    [Fact]
    public async Task A_superseded_cluster_is_attached_with_longer_lists()
    {
        await using var plane = await SourceAsync();
        var failback = await GrownAsync(plane, Clusters.AToB);
        Assert.Equal(400, (await plane.UpdateAckedAsync(failback)).Status);
        await plane.ReportAsync("ch1", "a", await DepartedAsync(plane, "ch1"));

        Assert.Equal(200, (await plane.UpdateAckedAsync(failback)).Status);

        Assert.Null((await plane.Configurations.ReadAsync(default)).Superseded);
    }

    [Fact]
    public async Task A_departure_that_is_not_the_targets_own_is_not_believed()
    {
        await using var plane = await SourceAsync();
        var report = await DepartedAsync(plane, "ch1");

        var ofAnother = await plane.CallReportAsync("ch1", "a", report with { Departure = report.Departure! with { By = "c" } });
        var ofAnotherChannel = await plane.CallReportAsync("ch2", "a", report);
        var unknown = await plane.CallReportAsync("ch1", "c", report);

        Assert.Equal((400, 400, 404), (ofAnother.Status, ofAnotherChannel.Status, unknown.Status));
        Assert.Null((await plane.Configurations.ReadAsync(default)).Superseded);
    }

    [Fact]
    public async Task Salvage_lists_every_channel_of_a_superseded_cluster_looked_at_or_not()
    {
        await using var plane = await SourceAsync();
        Assert.Empty((await SalvageAsync(plane)).Channels);

        await plane.ReportAsync("ch1", "a", await DepartedAsync(plane, "ch1"));
        await plane.ReportAsync("ch1", "a", await DepartedAsync(plane, "ch1") with { Salvage = Two });

        var salvage = await SalvageAsync(plane);
        Assert.Equal("a", salvage.Superseded!.By);
        Assert.Equal([("ch1", 60L, 2L), ("ch2", null, null)], salvage.Channels.Select(c => (c.Channel, c.TakenLsn, c.Salvage?.Count)));
    }

    [Theory]
    [InlineData("the-secret-of-replication", 200)]
    [InlineData("the-secret-of-replicatioN", 401)]
    [InlineData(ControlPlane.Secret, 401)]
    [InlineData(null, 401)]
    public async Task The_replication_secret_alone_opens_the_route(string? bearer, int status)
    {
        await using var plane = await ControlPlane.StartAsync(
            storage.NewAccount(), ("Cluster:ReplicationSecret", "the-secret-of-replication"));
        await using var without = await ControlPlane.StartAsync(plane.Account);

        Assert.Equal(status, (await RouteAsync(plane, bearer)).Status);
        Assert.Equal(401, (await RouteAsync(without, bearer)).Status);
    }

    /// <summary>Creates a channel, and returns the configuration with one more channel on every cluster.</summary>
    private static async Task<Core.Pairs.Configuration.ReplicateConfiguration> GrownAsync(
        ControlPlane plane, Core.Pairs.Configuration.ReplicateConfiguration configuration)
    {
        var created = await plane.CallAsync<Functions.Metadata.ChannelCreate>(
            (f, r) => f.RunAsync(r, default), new CreateChannelRequest(1), ("name", "ch3"));
        Assert.Equal(201, created.Status);
        return configuration with { Clusters = [.. configuration.Clusters!.Select(c => c! with { PChannels = [.. c.PChannels!, "ch3"] })] };
    }

    private static Task<Answer> RouteAsync(ControlPlane plane, string? bearer) =>
        plane.CallAsync<ReplicationRouteRead>((f, r) => f.RunAsync(r, default), null, null, bearer);

    private async Task<ControlPlane> SourceAsync(params (string Name, string Value)[] settings)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), settings);
        await plane.WithTwoChannelsAsync();
        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.BToA)).Status);
        return plane;
    }

    private static async Task<CdcReport> DepartedAsync(ControlPlane plane, string channel)
    {
        var task = (await plane.TasksAsync()).Tasks.Single(t => t.Channel == channel);
        return new CdcReport(task.BroadcastId, Departure: new ReplicateDeparture("a", 900, new ReplicateCheckpoint("b", channel, 60, 600)));
    }

    private static Task<ReplicateStanding> StandingAsync(ControlPlane plane) =>
        plane.Get<ReplicateConfigurationStore>().ReadStandingAsync(default);

    private static async Task<SalvageView> SalvageAsync(ControlPlane plane) => (await plane.CallAsync<SalvageRead>((f, r) => f.RunAsync(r, default))).Read<SalvageView>();
}
