using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Monitoring.Lag;

/// <summary>Measures lag in the partitions that this node leads.</summary>
/// <remarks>
/// <code>
/// when the request's time is over, a partition   then
/// waits for an earlier request's measurement     it is left out, and this request's measurement never starts
/// is being measured, or is queued for that       it is left out, and the measurement goes on: the next request finds the tail read
/// </code>
/// So each partition has at most one measurement that outlives its request.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing to dispose.")]
internal sealed partial class LagMeter(ChannelTable channels, Drain drain, TimeProvider time, ILogger<LagMeter> log)
{
    private const int MaxReads = 8;
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<Partition, Meter> _partitions = [];
    private readonly SemaphoreSlim _reads = new(MaxReads);

    public async Task<LagResponse> MeasureAsync(LagRequest request, CancellationToken ct)
    {
        using var limit = new Deadline(ResponseTimeout, time, ct);
        var all = await Task.WhenAll(request.Channels.Select(async c => (c.Key, Found: await TryAsync(c.Key, c.Value, limit.Token))));
        var measured = Array.FindAll(all, c => c.Found is not null);
        return new LagResponse(measured.ToDictionary(c => c.Key, c => c.Found!.Lags, StringComparer.Ordinal))
        {
            Logs = measured.ToDictionary(c => c.Key, c => c.Found!.Log, StringComparer.Ordinal),
        };
    }

    private async Task<MeasuredLag?> TryAsync(string channel, long[]? positions, CancellationToken ct)
    {
        if (positions is not [_, ..] || channels.FindPartition(channel) is not { } led)
        {
            return null;
        }

        try
        {
            var partition = _partitions.GetValue(led, l => new Meter(l.Name, new PartitionLagReader(l, time), new SemaphoreSlim(1)));
            await partition.Gate.WaitAsync(ct);
            return await MeasureAndReleaseAsync(partition, positions).WaitAsync(ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<MeasuredLag?> MeasureAndReleaseAsync(Meter partition, long[] positions)
    {
        await _reads.WaitAsync(CancellationToken.None);
        try
        {
            using var limit = new Deadline(ReadTimeout, time, drain.Over);
            return await partition.Reader.MeasureAsync(positions, limit.Token);
        }
        catch (Exception e)
        {
            // One partition must not hide the others. The cause of an ApiException is already logged.
            LogFailed(log, e is ApiException or OperationCanceledException ? LogLevel.Debug : LogLevel.Warning, e, partition.Channel);
            return null;
        }
        finally
        {
            _reads.Release();
            partition.Gate.Release();
        }
    }

    [LoggerMessage(Message = "Failed to measure consumer lag in channel {Channel}; it is reported as unknown")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception exception, string channel);

    private sealed record Meter(string Channel, PartitionLagReader Reader, SemaphoreSlim Gate);
}
