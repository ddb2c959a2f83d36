using System.Text.Json.Serialization;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;

namespace Baton.Cli.Promotion.Salvage;

/// <summary>How many lost records have each <see cref="RecordRecovery"/>.</summary>
internal sealed record RecoveryCounts(long Manual, long Reprocessed, long Unknown)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Earlier { get; init; }
}

/// <summary>Reads the lost records of the partitions that have Kafka transactions among them, and looks those transactions up.</summary>
internal sealed class RecoverySurvey(SalvageView view)
{
    /// <summary>The list reads no more, since a retired topic can have any size.</summary>
    private const long MaxListBytes = 256L * 1024 * 1024;
    private const int RecordOverheadBytes = 200;
    private const int MaxTransactions = 1_000_000;

    private readonly LostTransactions _transactions = new();
    private readonly Dictionary<string, RecoveryCounts> _counts = new(StringComparer.Ordinal);

    /// <summary>The records that were read of each partition, by <see cref="LostTransactions.IdOf"/>.</summary>
    private readonly Dictionary<string, Dictionary<long, long>> _read = new(StringComparer.Ordinal);
    private long _readBytes;
    private string? _failure;

    /// <summary>Whether any lost record may be of a Kafka transaction.</summary>
    public bool HasTransactions => _counts.Count > 0;

    /// <summary>Prepares <see cref="CountsOf"/>. A failure leaves records unknown.</summary>
    public async Task CountAsync(ClusterApi cluster, CancellationToken ct)
    {
        try
        {
            await RunAsync(cluster, Count, ct);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            _failure = e.Message;
        }

        foreach (var partition in view.Channels.Where(MayHaveTransactions))
        {
            var read = _read.GetValueOrDefault(partition.Channel) ?? [];
            var manual = read.Where(t => _transactions.RecoveryOf(t.Key) == RecordRecovery.Manual).Sum(t => t.Value);
            var reprocessed = read.Where(t => _transactions.RecoveryOf(t.Key) == RecordRecovery.Reprocessed).Sum(t => t.Value);
            var latest = partition.Salvage!.Count - EarlierIn(partition.Salvage);
            if (read.GetValueOrDefault(0) < latest)
            {
                _counts[partition.Channel] = new RecoveryCounts(manual, reprocessed, latest - manual - reprocessed);
            }
        }
    }

    /// <summary>Prepares <see cref="RecoveryOf"/>.</summary>
    public Task LookUpAsync(ClusterApi cluster, CancellationToken ct) => RunAsync(cluster, (_, _) => true, ct);

    /// <summary>Null while the channel is not counted.</summary>
    public RecoveryCounts? CountsOf(ChannelSalvage channel)
    {
        if (channel.Salvage is not { } salvage)
        {
            return null;
        }

        var earlier = EarlierIn(salvage);
        var counts = _counts.GetValueOrDefault(channel.Channel) ?? new RecoveryCounts(salvage.Count - earlier, 0, 0);
        return counts with { Earlier = earlier };
    }

    public RecordRecovery RecoveryOf(ReadMessage message) => _transactions.RecoveryOf(LostTransactions.IdOf(message));

    /// <summary>Why records are unknown.</summary>
    public string WhyUnknown() => Printable.Plain(_failure ?? _transactions.Failure
        ?? "The metadata's history does not show what became of their offsets. Only the former primary has it, for the restore window.");

    private static long EarlierIn(SalvageList salvage) => salvage.Ranges.Where(range => range.IsEarlier).Sum(range => range.Count);

    private static bool MayHaveTransactions(ChannelSalvage channel) =>
        channel is { Topic: not null, Salvage.Count: > 0, HasKafkaTransactions: not false };

    private bool Count(ChannelSalvage partition, ReadMessage message)
    {
        _read.TryAdd(partition.Channel, []);
        var counts = _read[partition.Channel];
        var txnId = LostTransactions.IdOf(message);
        counts[txnId] = counts.GetValueOrDefault(txnId) + 1;
        _readBytes += message.Payload.Length + RecordOverheadBytes;
        _failure = _readBytes < MaxListBytes ? null : "This list checks only the first 256 MiB. --records goes on.";
        return _failure is null;
    }

    private async Task RunAsync(ClusterApi cluster, Func<ChannelSalvage, ReadMessage, bool> readsOn, CancellationToken ct)
    {
        var client = new ChannelClient(cluster);
        foreach (var partitions in view.Channels.Where(MayHaveTransactions).GroupBy(c => c.TargetCluster, StringComparer.Ordinal))
        {
            var txnIds = new HashSet<long>();
            foreach (var partition in partitions.TakeWhile(_ => _failure is null))
            {
                var latest = partition.Salvage!.Ranges.Where(range => !range.IsEarlier);
                await foreach (var (message, _) in SalvageRecords.ReadAsync(client, partition, latest, ct))
                {
                    if (txnIds.Add(LostTransactions.IdOf(message)) && txnIds.Count > MaxTransactions)
                    {
                        _failure = "Only the first million transactions are checked.";
                    }

                    if (_failure is not null || !readsOn(partition, message))
                    {
                        break;
                    }
                }
            }

            await _transactions.LookUpAsync(cluster, partitions.Key, txnIds.Where(id => id != 0), ct);
        }
    }
}
