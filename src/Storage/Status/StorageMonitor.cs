using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Core.Monitoring.Status;

namespace Baton.Storage.Status;

/// <summary>
/// Watches the calls that a process makes to one storage service, and makes none itself. Add it per call: there it sees a failure to get
/// a token, and does not see a failure that the client's retry overcame.
/// </summary>
/// <param name="service">One of <see cref="StorageProblem"/>'s constants.</param>
/// <param name="time">The clock.</param>
public sealed class StorageMonitor(string service, TimeProvider time) : HttpPipelinePolicy
{
    // Azure fails a few calls whenever it moves a partition. That is no problem.
    private const int FailuresInARow = 3, FailuresInWindow = 10, WindowSeconds = 10;
    private const double FailedShare = 0.1;

    /// <summary>Longer than a call's timeout plus a backoff, so that a service that hangs is reported without a break.</summary>
    private const int RowLifetimeSeconds = 20;

    private readonly Lock _gate = new();
    private readonly (long Second, int Calls, int Failures)[] _window = new (long, int, int)[WindowSeconds];
    private readonly long _started = time.GetTimestamp();
    private ServiceProblem? _last;
    private long _lastSecond;
    private long _inARow;

    /// <summary>The latest failure, while the last calls all failed or a large share of recent ones did.</summary>
    public ServiceProblem? Problem
    {
        get
        {
            lock (_gate)
            {
                var now = Second;
                var recent = Array.FindAll(_window, s => now - s.Second < WindowSeconds);
                var isFrequent = recent.Sum(s => s.Failures) >= Math.Max(FailuresInWindow, FailedShare * recent.Sum(s => s.Calls));
                return isFrequent || (_inARow >= FailuresInARow && now - _lastSecond < RowLifetimeSeconds) ? _last : null;
            }
        }
    }

    private long Second => (long)time.GetElapsedTime(_started).TotalSeconds;

    /// <summary>Not watched: a node makes no synchronous call.</summary>
    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => ProcessNext(message, pipeline);

    /// <inheritdoc/>
    public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        ArgumentNullException.ThrowIfNull(message);
        var caller = message.CancellationToken;
        try
        {
            await ProcessNextAsync(message, pipeline).ConfigureAwait(false);
        }
        catch (Exception e) when (!caller.IsCancellationRequested)
        {
            Record(StorageProblem.Of(service, e));
            throw;
        }

        var response = message.Response;
        Record(response.Status is 401 or 408 or 429 or >= 500 || (response.Status == 403 && !IsSetup(message.Request))
            ? StorageProblem.Of(service, response.Status, response.Headers.TryGetValue("x-ms-error-code", out var code) ? code : null)
            : null);
    }

    // At a join a node tries to create its tables, and the containers of a new cluster, which its role need not allow.
    private static bool IsSetup(Request request) => request.Uri.Path.EndsWith("/Tables", StringComparison.Ordinal)
        || (request.Method == RequestMethod.Put && request.Uri.Query.Contains("restype=container", StringComparison.Ordinal));

    private void Record(ServiceProblem? failure)
    {
        lock (_gate)
        {
            var now = Second;
            ref var slot = ref _window[now % WindowSeconds];
            slot = slot.Second == now ? slot : (now, 0, 0);
            slot.Calls++;
            _inARow = failure is null ? 0 : _inARow + 1;
            if (failure is not null)
            {
                slot.Failures++;
                (_last, _lastSecond) = (failure, now);
            }
        }
    }
}
