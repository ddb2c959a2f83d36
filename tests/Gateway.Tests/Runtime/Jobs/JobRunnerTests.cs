using System.Collections.Concurrent;
using Baton.Core.Runtime;
using Baton.Edge.Jobs;
using Baton.Gateway.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Baton.Gateway.Tests.Runtime.Jobs;

public sealed class JobRunnerTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly LogLines _log = new();
    private readonly RunningJobs _running = new();
    private ILoggerFactory? _loggers;
    private JobRunner? _runner;
    private int _runs;
    private volatile Exception? _failure;

    private string? Problem => _running["test"].Health.Problem;

    private IReadOnlyList<string> Lines => _log.Of<JobRunner>();

    private Job Counting => new("test", "Fix it.", _ =>
    {
        Interlocked.Increment(ref _runs);
        return _failure is { } failure ? throw failure : Task.CompletedTask;
    });

    public void Dispose()
    {
        _runner?.Dispose();
        _loggers?.Dispose();
        _log.Dispose();
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task A_job_runs_once_in_each_interval(bool delaysFirstRun, int runsAtStart)
    {
        await StartAsync(Counting with { Interval = 7 * Second, DelaysFirstRun = delaysFirstRun });

        Assert.Equal(runsAtStart, _runs);
        await AssertNextRunInAsync(7 * Second);
        await AssertNextRunInAsync(7 * Second);
    }

    [Fact]
    public async Task A_signal_that_comes_during_a_run_starts_another()
    {
        var signal = new TaskCompletionSource();
        var job = new Job("test", "Fix it.", _ =>
        {
            if (Interlocked.Increment(ref _runs) == 1)
            {
                Interlocked.Exchange(ref signal, new TaskCompletionSource()).SetResult();
            }

            return Task.CompletedTask;
        });

        await StartAsync(job with { Interval = 60 * Second, Signals = () => [signal.Task] });

        Assert.Equal(2, _runs);
        await AssertNextRunInAsync(60 * Second);
    }

    [Fact]
    public async Task A_failure_is_retried_with_backoff_and_is_a_problem_from_the_end_of_the_grace_until_a_success()
    {
        _failure = new IOException("The disk is full.\nRequestId: 1");
        await StartAsync(Counting with { Interval = 60 * Second, Backoff = new ExponentialBackoff(4_000, 8_000, Jitter: 0) });

        await AssertNextRunInAsync(4 * Second);
        await AssertNextRunInAsync(8 * Second);
        Assert.Null(Problem);
        await AssertNextRunInAsync(8 * Second);
        await AssertNextRunInAsync(8 * Second);
        Assert.Equal("The disk is full", Problem);

        _failure = null;
        await AssertNextRunInAsync(8 * Second);
        Assert.Null(Problem);
        await AssertNextRunInAsync(60 * Second);
        Assert.Equal(
            ["failed, retrying: The disk is full", "is failing: The disk is full. Fix it.", "is no longer failing"],
            Lines.Select(line => line["Job test ".Length..]));
    }

    [Fact]
    public async Task A_bug_is_logged_once_and_does_not_stop_the_job_or_show_its_message()
    {
        _failure = new InvalidOperationException("secret");
        await StartAsync(Counting with { Interval = Second, Grace = TimeSpan.Zero });

        await Eventually.HoldsAsync(() => _runs > 1, "it is retried");

        Assert.Equal((2, "an unexpected InvalidOperationException; the log has the details"), (_runs, Problem));
        Assert.Single(Lines);
    }

    [Fact]
    public async Task A_job_that_backs_off_for_the_fault_of_another_is_no_problem()
    {
        var job = new Job("test", "Fix it.", run =>
        {
            Interlocked.Increment(ref _runs);
            run.BackOff("the primary is away");
            return Task.CompletedTask;
        });
        await StartAsync(job with { Backoff = new ExponentialBackoff(20_000, 80_000, Jitter: 0) });

        await AssertNextRunInAsync(20 * Second);
        await AssertNextRunInAsync(40 * Second);
        Assert.Null(Problem);
    }

    [Fact]
    public async Task A_job_that_gives_up_stays_a_problem()
    {
        await StartAsync(new Job("test", "Upgrade.", run =>
        {
            run.Fail("an unknown command");
            run.Finish();
            return Task.CompletedTask;
        }));

        await _running["test"].Completion;

        Assert.Equal("an unknown command", Problem);
    }

    [Fact]
    public async Task A_run_without_progress_is_a_problem_unless_it_waits_for_work()
    {
        var (work, done, isIdle) = (new TaskCompletionSource(), new TaskCompletionSource(), new TaskCompletionSource());
        var isWorking = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await StartAsync(new Job("test", "Fix it.", async run =>
        {
            var idle = run.IdleAsync(work.Task);
            isIdle.SetResult();
            await idle;
            isWorking.SetResult();
            await done.Task;
        }));

        await isIdle.Task;
        await TestMachine.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Null(Problem);
        work.SetResult();
        await isWorking.Task;
        await TestMachine.AdvanceAsync(120 * Second);
        Assert.Matches("no progress.* 120 s", Problem);
        done.SetResult();
        await Eventually.HoldsAsync(() => Problem is null, "it has succeeded");
    }

    [Fact]
    public async Task The_end_of_a_scope_cancels_the_run_and_forgets_its_failures()
    {
        var (term, next) = (new TaskCompletionSource(), new TaskCompletionSource());
        var job = new Job("test", "Fix it.", run => Interlocked.Increment(ref _runs) == 1
            ? throw new IOException("refused")
            : Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, run.Token));
        JobScope Scope() => !term.Task.IsCompleted ? new(IsActive: true, term.Task) : JobScope.After(next.Task);
        await StartAsync(job with { Scope = Scope, Grace = TimeSpan.Zero });

        await Eventually.HoldsAsync(() => _runs == 2, "it is retried");
        Assert.Equal("refused", Problem);
        term.SetResult();
        await Eventually.HoldsAsync(() => Problem is null, "the failure is forgotten");
        Assert.Equal(2, _runs);
        next.SetResult();
        await Eventually.HoldsAsync(() => _runs == 3, "it runs in the next scope");
    }

    [Fact]
    public async Task Jobs_stop_in_reverse_order_although_one_fails_to()
    {
        var steps = new ConcurrentQueue<string>();
        await StartAsync(Stopping("first"), Stopping("second"));

        await _runner!.StoppingAsync(default);
        await _runner.StopAsync(default);
        await _runner.StoppedAsync(default);

        Assert.Equal(["before second", "before first", "stop second", "stop first", "after second", "after first"], steps);

        Job Stopping(string name) => Counting with
        {
            BeforeShutdown = _ => StepAsync($"before {name}"),
            OnStop = () => StepAsync($"stop {name}"),
            AfterShutdown = () => StepAsync($"after {name}"),
        };

        async Task StepAsync(string step)
        {
            await Task.Yield();
            steps.Enqueue(step);
            throw new IOException("failed");
        }
    }

    [Fact]
    public async Task A_job_that_ignores_its_token_holds_the_shutdown_only_until_the_timeout()
    {
        await StartAsync(new Job("test", "Fix it.", _ =>
        {
            Interlocked.Increment(ref _runs);
            return new TaskCompletionSource().Task;
        }));
        await Eventually.HoldsAsync(() => _runs == 1, "it runs");
        using var timeout = new CancellationTokenSource();

        var stopping = _runner!.StopAsync(timeout.Token);
        await TestMachine.UntilIdleAsync();
        Assert.False(stopping.IsCompleted);
        await timeout.CancelAsync();

        await stopping.AtOnceAsync();
    }

    [Fact]
    public async Task A_gateway_has_no_background_work_outside_the_runner_and_follows_the_route_first()
    {
        await using var gateway = await TestGateway.StartAsync();
        var services = gateway.Services;

        var hosted = services.GetServices<IHostedService>().Select(s => s.GetType())
            .Where(type => type.Namespace!.StartsWith("Baton.", StringComparison.Ordinal));

        // Two more exist when their settings ask for them, and neither has a loop. StdinWatch blocks a thread in a read that cannot be
        // cancelled, and HostedMeters gives OpenTelemetry's exporter the host's lifetime.
        Assert.Equal([typeof(JobRunner)], hosted);
        Assert.Equal("route", services.GetRequiredService<RunningJobs>().Loops.First().Job.Name);
    }

    private async Task StartAsync(params Job[] jobs)
    {
        _loggers = LoggerFactory.Create(logging => logging.AddProvider(_log));
        _runner = new JobRunner([new TestJobs(jobs)], _running, TestMachine.Time, new Random(1), _loggers.CreateLogger<JobRunner>());
        await _runner.StartAsync(default);
        await TestMachine.UntilIdleAsync();
    }

    /// <summary>Lets the time pass. The job must run at its end, and not before.</summary>
    private async Task AssertNextRunInAsync(TimeSpan time)
    {
        var (before, last) = (_runs, TimeSpan.FromMilliseconds(1));
        await TestMachine.AdvanceAsync(time - last);
        Assert.Equal(before, _runs);
        await TestMachine.AdvanceAsync(last);
        Assert.Equal(before + 1, _runs);
    }
}

internal sealed class TestJobs(Job[] jobs) : IJobSource
{
    public IEnumerable<Job> Jobs() => jobs;
}
