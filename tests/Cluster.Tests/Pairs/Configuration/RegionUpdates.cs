using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary>Changes of a region's replicate configuration without <c>baton</c> and its checks, and the rows that they leave.</summary>
internal static class RegionUpdates
{
    public const string Path = "api/replicate-configuration";

    /// <summary>Sends the request, which waits for its operation's end.</summary>
    public static Task<Response<UpdateReplicateConfigurationResponse>> UpdateAsync(
        this Region region, UpdateReplicateConfigurationRequest request) =>
        region.Client.ControlAsync<UpdateReplicateConfigurationResponse>(HttpMethod.Put, Path, request with { WaitMs = 60_000 });

    /// <summary>An update that must succeed.</summary>
    public static async Task<UpdateReplicateConfigurationResponse> ApplyAsync(
        this Region region, UpdateReplicateConfigurationRequest request)
    {
        var response = await region.UpdateAsync(request);
        Assert.True(response.Status == 200, $"{response}");
        return response.Value;
    }

    /// <summary>Sends the request without waiting, and returns its operation's id.</summary>
    public static async Task<string> BeginUpdateAsync(this Region region, UpdateReplicateConfigurationRequest request) =>
        (await region.Client.ControlAsync<OperationAccepted>(HttpMethod.Put, Path, request with { WaitMs = 0 })).Value.OperationId;

    /// <summary>The request that promotes it by force.</summary>
    public static async Task<UpdateReplicateConfigurationRequest> PromotionAsync(this Region region) =>
        new(new ReplicateConfiguration([(await region.ConfigurationAsync()).Find(region.Id)]), ForceUpdate: true);

    public static async Task<PromotionReport> PromoteAsync(this Region region) =>
        (await region.ApplyAsync(await region.PromotionAsync())).Promotion!;

    public static Task<StoredConfiguration> StoredAsync(this Region region) =>
        region.ControlPlane.Service<ReplicateConfigurationStore>().ReadAsync(CancellationToken.None);

    /// <summary>Puts a configuration in force without a broadcast, as if it had arrived.</summary>
    public static async Task PutInForceAsync(this Region region, ReplicateConfiguration configuration)
    {
        var read = await region.StoredAsync();
        var next = read with { ChangeId = "arrived", Meta = read.Meta with { Configuration = configuration } };
        await region.ControlPlane.Service<ReplicateConfigurationStore>()
            .PutInForceAsync(read, next, PairEvent.Of(configuration, region.Id), CancellationToken.None);
    }

    /// <summary>With its tokens.</summary>
    public static async Task<ReplicateConfiguration> ConfigurationAsync(this Region region) =>
        (await region.StoredAsync()).Meta.Configuration!;

    public static async Task<ClusterRole> RoleAsync(this Region region) =>
        ReplicateRoles.RoleOf(await region.ConfigurationAsync(), region.Id);

    public static Task UntilStoredAsync(this Region region, string what, Func<StoredConfiguration, bool> holds) =>
        region.Client.Cluster.EventuallyAsync($"{region} {what}", async () => holds(await region.StoredAsync()));

    /// <summary>Waits until the operation has ended.</summary>
    public static async Task<Operation> EndOfAsync(this Region region, string id)
    {
        Operation? operation = null;
        await region.Client.Cluster.EventuallyAsync(
            $"{id} has ended", async () => (operation = await ReadAsync(region, id)) is { Status: not OperationStatus.Running });
        return operation!;
    }

    public static async Task UntilSucceededAsync(this Region region, string id)
    {
        var operation = await region.EndOfAsync(id);
        Assert.True(operation.Status == OperationStatus.Succeeded, $"{id}: {operation.Error?.Detail}");
    }

    /// <summary>Waits until a step's detail contains <paramref name="text"/>, and returns that step.</summary>
    public static async Task<OperationStep> UntilStepSaysAsync(this Region region, string id, string text)
    {
        OperationStep? found = null;
        await region.Client.Cluster.EventuallyAsync($"{id} says: {text}", async () =>
        {
            var steps = (await ReadAsync(region, id))?.Steps ?? [];
            found = steps.FirstOrDefault(step => step.Detail?.Contains(text, StringComparison.Ordinal) == true);
            return found is not null;
        });
        return found!;
    }

    public static Task UntilIdleAsync(this Region region) => region.Client.Cluster.EventuallyAsync(
        $"no operation runs in {region}",
        async () => (await region.ControlPlane.Service<OperationStore>().ListRunningAsync(CancellationToken.None)).Count == 0);

    /// <summary>Runs the operation sweep now.</summary>
    public static Task SweepOperationsAsync(this Region region) =>
        region.ControlPlane.Service<OperationSweep>().RunAsync(region.Engine, CancellationToken.None);

    public static Task<IReadOnlyList<HeldLock>> LocksAsync(this Region region) =>
        region.ControlPlane.Service<LockStore>().ListAsync(CancellationToken.None);

    /// <summary>The newest first.</summary>
    public static Task<IReadOnlyList<Functions.Runtime.TimelineEntry>> TimelineRowsAsync(this Region region) =>
        region.ControlPlane.Service<TimelineStore>().ReadAsync(100, CancellationToken.None);

    private static Task<Operation?> ReadAsync(Region region, string id) =>
        region.ControlPlane.Service<OperationStore>().ReadAsync(id, CancellationToken.None);
}
