using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Pairs.Procedures;

/// <summary>
/// Injects a fault after one step of a procedure. The test reports the steps.
/// <para>
/// A fault at a random time seldom hits the few milliseconds between two steps. Each attempt has a new cluster, and a fault of 18 s.
/// Afterwards the procedure must be complete, no message may be lost or duplicated, and <c>baton status</c> must pass. The nightly run
/// tries every fault after every step, and the gate a sample. Take-backs and overrides of the witness are not interrupted in this way.
/// </para>
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="step">From 1.</param>
/// <param name="inject">Starts the fault.</param>
internal sealed class StepPoint(TestCluster cluster, int step, Action inject)
{
    // More than any procedure has.
    private const int MaxSteps = 60;

    private readonly TaskCompletionSource _injected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _steps;
    private bool _isArmed = true;

    /// <summary>How long a fault lasts: longer than a switchover's pause, a witness' delay, and the detection of a dead node.</summary>
    public static TimeSpan Outage { get; } = TimeSpan.FromSeconds(18);

    /// <summary>Runs <paramref name="attempt"/> for each step in turn, until it returns false because the procedure has fewer.</summary>
    public static async Task SweepAsync(Func<int, Task<bool>> attempt)
    {
        var next = 1;
        while (await attempt(next))
        {
            Assert.True(++next <= MaxSteps, $"The procedure has more than {MaxSteps} steps.");
        }

        Assert.True(next > 1, "The procedure has reported no step.");
    }

    /// <summary>Runs one attempt on a new cluster, and returns its result. A failure names the step.</summary>
    public static async Task<bool> RunAsync(ClusterPlan plan, int step, Func<TestCluster, Task<bool>> attempt)
    {
        var wasReached = false;
        try
        {
            await TestCluster.RunAsync(plan with { Seed = Seeds.First }, async started => wasReached = await attempt(started));
        }
        catch (Exception e)
        {
            throw new Xunit.Sdk.XunitException($"After step {step} (BATON_SEED={Seeds.First}): {e.Message}", e);
        }

        return wasReached;
    }

    /// <summary>A step has taken effect.</summary>
    public void Passed(string name)
    {
        if (_isArmed && ++_steps == step)
        {
            cluster.Log.Write("FAULT", $"after step {step}, {name}");
            _injected.SetResult();
            inject();
        }
    }

    /// <summary>Waits for the fault. Returns false if the procedure ends before that step.</summary>
    public async Task<bool> InterruptsAsync(Task procedure)
    {
        await await Task.WhenAny(procedure, _injected.Task);
        _isArmed = false;
        return _injected.Task.IsCompleted;
    }
}
