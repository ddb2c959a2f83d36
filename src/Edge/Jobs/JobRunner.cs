using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Jobs;

/// <summary>
/// Runs a program's background jobs. They start in the order of their registration, before the listeners open, and stop one after the
/// other in reverse order, after the listeners have closed. No failure of a job ends the process.
/// </summary>
public sealed class JobRunner(
    IEnumerable<IJobSource> sources, RunningJobs running, TimeProvider time, Random random, ILogger<JobRunner> log)
    : IHostedLifecycleService, IDisposable
{
    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var job in sources.SelectMany(source => source.Jobs()))
        {
            running.Start(new JobLoop(job, time, random, log));
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) =>
        InReverseAsync(loop => loop.ShutDownAsync(() => loop.Job.BeforeShutdown?.Invoke(cancellationToken)));

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => InReverseAsync(loop => loop.StopAsync(cancellationToken));

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) =>
        InReverseAsync(loop => loop.ShutDownAsync(() => loop.Job.AfterShutdown?.Invoke()));

    /// <summary>Cancels the jobs of a program that was not stopped.</summary>
    public void Dispose()
    {
        foreach (var loop in running.Loops.Reverse())
        {
            loop.Dispose();
        }
    }

    private async Task InReverseAsync(Func<JobLoop, Task> stepAsync)
    {
        foreach (var loop in running.Loops.Reverse())
        {
            await stepAsync(loop);
        }
    }
}
