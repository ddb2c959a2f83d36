using System.Text;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Baton.Edge.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Node.Tests.Runtime.Limits;

public sealed class LimitMonitorTests : IDisposable
{
    private const string Usage = "baton_limit_usage_ratio";
    private static readonly Limit Things = new("things", 100, "Delete some.");

    private readonly FakeTimeProvider _time = new();
    private readonly LogLines _log = new();
    private readonly ServiceProvider _services;
    private readonly LimitMonitor _monitor;

    public LimitMonitorTests()
    {
        _services = new ServiceCollection().AddMetrics().AddLogging(l => l.AddProvider(_log)).AddSingleton<TimeProvider>(_time)
            .AddSingleton<MetricRegistry>().AddSingleton<LimitMonitor>().BuildServiceProvider();
        _monitor = _services.GetRequiredService<LimitMonitor>();
    }

    [Fact]
    public async Task Every_rejection_is_counted_and_each_limit_is_logged_once_a_minute()
    {
        _monitor.Rejected(Things, "first.");
        _monitor.Rejected(Things, "second");
        _monitor.Rejected(Things with { Name = "others" }, "third");
        _time.Advance(TimeSpan.FromMinutes(1));
        _monitor.Report(Things.Exceeded(ApiErrorCode.Conflict, "fourth"), "/path");

        Assert.Equal(3, await ReadAsync("baton_limit_rejections_total"));
        Assert.Collection(
            _log.Of<LimitMonitor>(),
            line => Assert.Matches(@"Rejected .*things of 100: first\. Delete some", line),
            line => Assert.Matches(@"Rejected .*others of 100: third\. Delete some", line),
            line => Assert.Matches(@"Rejected .*things of 100: /path: fourth\. Delete some", line));
        Assert.Empty(_monitor.Problems());
    }

    [Fact]
    public void Backpressure_is_logged_once_and_other_errors_are_not()
    {
        _monitor.Report(ApiError.Conflict("stale"), "/path");
        _monitor.Report(ApiError.Conflict("reported by another node") with { LimitName = Things.Name }, "/path");
        _monitor.Report(new ApiError(ApiErrorCode.Overloaded, "the queue is full"), "/path");
        _monitor.Report(new ApiError(ApiErrorCode.Overloaded, "the queue is full"), "/path");

        Assert.EndsWith("/path: the queue is full", Assert.Single(_log.Of<LimitMonitor>()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_recurring_large_request_keeps_the_usage_up_until_it_stops()
    {
        for (var minute = 0; minute < 40; minute++)
        {
            _monitor.Observe(Things, minute % 7 == 0 ? 85 : 1);
            Assert.Equal(0.85, await ReadAsync(Usage));
            _time.Advance(TimeSpan.FromMinutes(1));
        }

        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(0, await ReadAsync(Usage));
    }

    [Theory]
    [InlineData(99, null, false)]
    [InlineData(100, null, true)]
    [InlineData(99, 9, true)]
    [InlineData(99, 10, false)]
    [InlineData(79, 0, false)]
    public async Task A_table_is_a_problem_while_it_is_full_or_nearly_full_and_rejects(int used, int? rejectedMinutesAgo, bool isProblem)
    {
        _monitor.Track(Things, () => used);
        if (rejectedMinutesAgo is { } minutes)
        {
            _monitor.Rejected(Things, "too many");
            _time.Advance(TimeSpan.FromMinutes(minutes));
        }

        var problem = _monitor.Problems().SingleOrDefault();
        Assert.Equal(isProblem, problem is not null);
        if (problem is not null)
        {
            Assert.Equal(("limit", "things", "Delete some."), (problem.Kind, problem.Subject, problem.Fix));
            Assert.Matches($"things of 100 .*reached.* {used} ", problem.Cause);
        }

        Assert.Equal(used / 100d, await ReadAsync(Usage));
    }

    public void Dispose()
    {
        _services.Dispose();
        _log.Dispose();
    }

    private async Task<double> ReadAsync(string metric)
    {
        using var text = new MemoryStream();
        await _services.GetRequiredService<MetricRegistry>().WriteAsync(text, CancellationToken.None);
        return PrometheusText.Parse(Encoding.UTF8.GetString(text.ToArray())).Value(metric, ("limit", Things.Name));
    }
}
