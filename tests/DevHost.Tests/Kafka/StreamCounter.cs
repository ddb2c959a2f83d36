using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.Errors;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.State;
using Streamiz.Kafka.Net.Table;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>
/// A processor of Streamiz that counts messages <c>writer:number</c> by their writers, in a store and through topics of its own.
/// </summary>
internal sealed class StreamCounter : IAsyncDisposable
{
    private const string Store = "counts";

    private readonly LogLines _warnings = new();
    private readonly KafkaStream _processor;
    private int _changes;

    private StreamCounter(string servers, string topic, string? caFile)
    {
        var builder = new StreamBuilder();
        builder.Stream<string, string>(topic).GroupBy((_, text, _) => text.Split(':')[0]).Count(InMemory.As<string, long>(Store));
        _processor = new KafkaStream(builder.Build(), new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = $"count-{topic}",
            BootstrapServers = servers,
            SecurityProtocol = caFile is null ? SecurityProtocol.Plaintext : SecurityProtocol.Ssl,
            SslCaLocation = caFile,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            CommitIntervalMs = 1_000,
            Logger = new LoggerFactory([_warnings], new LoggerFilterOptions { MinLevel = LogLevel.Warning }),
        });
        _processor.StateChanged += (_, _) => Interlocked.Increment(ref _changes);
    }

    /// <summary>How often its state has changed, as it does with each rebalance and each failure.</summary>
    public int Changes => Volatile.Read(ref _changes);

    public static async Task<StreamCounter> StartAsync(string servers, string topic, string? caFile = null)
    {
        var counter = new StreamCounter(servers, topic, caFile);
        await counter._processor.StartAsync();
        return counter;
    }

    /// <summary>The count; −1 while the store is being restored.</summary>
    public long CountOf(string writer)
    {
        try
        {
            // Get would answer 0 from the first partition's store.
            return _processor.Store(StoreQueryParameters.FromNameAndType(Store, QueryableStoreTypes.KeyValueStore<string, long>()))
                .All().Where(c => c.Key == writer).Sum(c => c.Value);
        }
        catch (InvalidStateStoreException)
        {
            return -1;
        }
        catch (IllegalStateException e)
        {
            throw new InvalidOperationException($"Streamiz has stopped:\n{string.Join('\n', _warnings.All)}", e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.Run(_processor.Dispose);
        _warnings.Dispose();
    }
}
