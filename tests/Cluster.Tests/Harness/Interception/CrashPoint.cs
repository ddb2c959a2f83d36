using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Microsoft.DurableTask.Client;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>Kills a control plane just before one of its <see cref="OperationCalls"/>, which is then not carried out.</summary>
internal sealed class CrashPoint : IDisposable
{
    // More than any operation of the tests makes.
    private const int MaxCalls = 400;

    private static readonly int Seed = Seeds.First;

    private readonly Region _region;
    private readonly VirtualProcess _process;
    private readonly OperationCalls _calls;
    private bool _isArmed = true;

    /// <param name="region">The control plane's region.</param>
    /// <param name="calls">How many calls it makes before that one.</param>
    /// <param name="counts">Which calls count; all by default.</param>
    public CrashPoint(Region region, int calls, Func<string, bool>? counts = null)
    {
        (_region, _process) = (region, region.ControlPlane.Process);
        _calls = new OperationCalls(region, call =>
        {
            if (_isArmed && counts?.Invoke(call) != false && --calls < 0)
            {
                region.ControlPlane.KillForNow();
            }

            return StorageFault.None;
        });
    }

    /// <summary>The smallest pair, with the time for a whole sweep.</summary>
    public static ClusterPlan Plan { get; } = Pair.Plan with { Timeout = TimeSpan.FromMinutes(Sampled.Count(15, all: 180)) };

    /// <summary>
    /// Runs <paramref name="attempt"/> for ever later calls, until it returns false because the operation has fewer. It takes every
    /// <paramref name="step"/>th call from <see cref="Seeds.First"/> on; with <c>BATON_TESTS=all</c> it takes each.
    /// </summary>
    public static async Task SweepAsync(int step, Func<int, Task<bool>> attempt)
    {
        var first = Sampled.All ? 0 : Seed % step;
        foreach (var call in Sampled.Every(step, Enumerable.Range(first, MaxCalls)))
        {
            bool wasReached;
            try
            {
                wasReached = await attempt(call);
            }
            catch (Exception e)
            {
                throw new Xunit.Sdk.XunitException($"At call {call} (BATON_SEED={Seed}): {e.Message}", e);
            }

            if (!wasReached)
            {
                Assert.True(call > first, "The operation made no call that counts.");
                return;
            }
        }

        Assert.Fail($"The operation makes more than {MaxCalls} calls.");
    }

    /// <summary>Ends the present attempts, as the sweep does when they have been silent for 15 s, and starts the next ones.</summary>
    public static async Task StartNextAttemptsAsync(Region region)
    {
        foreach (var head in await region.ControlPlane.Service<OperationStore>().ListRunningAsync(default))
        {
            if (await region.Engine.GetInstanceAsync(head.InstanceId) is { RuntimeStatus: OrchestrationRuntimeStatus.Running })
            {
                await region.Engine.TerminateInstanceAsync(head.InstanceId);
            }
        }

        await region.SweepOperationsAsync();
    }

    /// <summary>Sends an update, and waits for its end or the crash. Returns whether it crashed; the control plane runs again.</summary>
    public async Task<bool> RunUpdateAsync(UpdateReplicateConfigurationRequest request)
    {
        try
        {
            var id = await _region.BeginUpdateAsync(request);
            await Task.WhenAny(_region.Engine.EndOfAsync($"{id}-1"), _process.Ended);
        }
        catch (HttpRequestException) when (!_process.IsAlive)
        {
            // The caller gets no response, and asks again.
        }

        return await RestartAsync();
    }

    /// <summary>The same for what the control plane does by itself, until its stored configuration shows the end of that.</summary>
    public async Task<bool> RunUntilAsync(string what, Func<StoredConfiguration, bool> holds)
    {
        var cluster = _region.Client.Cluster;
        await cluster.EventuallyAsync($"{_region} {what}", async () =>
        {
            var read = _region.StoredAsync();
            return await Task.WhenAny(read, _process.Ended) != read || holds(await read);
        });

        // The timeline and the operation's end come after the configuration.
        await Task.WhenAny(cluster.AdvanceAsync(TimeSpan.FromSeconds(1)), _process.Ended);
        return await RestartAsync();
    }

    public void Dispose() => _calls.Dispose();

    private async Task<bool> RestartAsync()
    {
        _isArmed = false;
        if (_process.IsAlive)
        {
            return false;
        }

        // What the killed process had sent still arrives.
        await _region.Client.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(50));
        _region.ControlPlane.Start();
        await _region.ControlPlane.UntilStartedAsync();
        return true;
    }
}
