using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Coordination.Groups;

/// <summary>
/// Tells the coordinator where consumers begin to fetch, so that the lag of a group without commits counts from there. No fetch waits for
/// that. Without the report, the partition counts in full until the group commits.
/// </summary>
internal sealed partial class StartReports(LeaderCalls leader, TopicDirectory topics, ILogger<StartReports> log) : IJobSource
{
    private const int MaxQueued = 2_000;
    private const int MaxInFlight = 32;
    private const int KeyBytes = 12;

    private readonly Channel<FetchStartsRequest> _queue = Channel.CreateBounded<FetchStartsRequest>(MaxQueued);

    /// <summary>The same on all connections of a client. Its address is not: an ingress has several.</summary>
    public static string ClientOf(KafkaCall call) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{call.Client.Login.Identity.Principal}\0{call.Header.ClientId}")), 0, KeyBytes);

    public static void Listed(ListOffsetsResponse response, KafkaClient client)
    {
        foreach (var topic in response.Topics)
        {
            foreach (var partition in topic.Partitions.Where(p => p.Error == KafkaError.None))
            {
                client.FirstFetches.Listed(topic.Name, partition.Index);
            }
        }
    }

    public void Fetching(FetchRequest request, KafkaCall call)
    {
        if (!call.Client.FirstFetches.IsWaiting)
        {
            return;
        }

        var starts = from topic in request.Topics
                     let name = call.Header.Version >= FetchTopic.FirstVersionById ? topics.Cached(topic.TopicId)?.Name : topic.Name
                     from partition in topic.Partitions
                     where name is not null && call.Client.FirstFetches.Fetched(name, partition.Index)
                     select new FetchStart(name, partition.Index, partition.Offset);
        foreach (var some in starts.Chunk(FetchStartsRequest.MaxStarts))
        {
            if (!_queue.Writer.TryWrite(new(ClientOf(call), some)))
            {
                LogDropped(log, "too many reports are queued");
            }
        }
    }

    public IEnumerable<Job> Jobs() =>
        [new("start-reports", "Restart the gateway. New groups show too much lag meanwhile.", RunAsync) { Interval = TimeSpan.Zero }];

    private async Task RunAsync(JobRun run)
    {
        await run.IdleAsync(_queue.Reader.WaitToReadAsync(run.Token).AsTask());
        var sending = new List<Task>();
        while (sending.Count < MaxInFlight && _queue.Reader.TryRead(out var report))
        {
            sending.Add(SendAsync(report, run.Token));
        }

        await Task.WhenAll(sending);
    }

    private async Task SendAsync(FetchStartsRequest report, CancellationToken ct)
    {
        try
        {
            await leader.PostAsync(null, GroupRoutes.RecordFetchStarts.Sending(report), isAppend: false, ct);
        }
        catch (ApiException e)
        {
            // The call was retried for the whole hold.
            LogDropped(log, e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Failed to report where a consumer starts; its lag may be too high: {Reason}")]
    private static partial void LogDropped(ILogger log, string reason);
}
