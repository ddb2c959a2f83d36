using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Messages;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// DescribeLogDirs. The cluster's storage is one directory of unknown capacity, with the stored bytes of each partition. A partition is
/// left out where it does not exist, or its leader does not report a size in time.
/// </summary>
internal sealed class DescribeLogDirsHandler(TopicDirectory topics, ChannelReads reads, Brokers brokers)
    : IKafkaHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    public VersionRange Versions => new(0, 4);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DescribeLogDirsRequest request, RequestContext context) => new(State.Topics | State.Records);

    public AuditAuthor AuthorOf(DescribeLogDirsRequest request) => AuditAuthor.None;

    public Task<DescribeLogDirsResponse> AuthorizeAsync(
        DescribeLogDirsRequest request, Authorizer<DescribeLogDirsRequest, DescribeLogDirsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Describe, request);

    public DescribeLogDirsResponse ErrorResponse(DescribeLogDirsRequest request, KafkaError error, string? message = null) =>
        new(0, error, []);

    public async Task<DescribeLogDirsResponse> HandleAsync(DescribeLogDirsRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var path = $"/baton/{(await brokers.ReadAsync(ct)).Role.ClusterId}";
        try
        {
            var wanted = await FindAsync(request, ct);
            var found = await reads.LookUpAsync(
                wanted.ConvertAll(w => new ChannelTime(w.Partition.Channel, ChannelTime.Earliest) { TopicId = w.Partition.TopicId }),
                new LookupOptions(),
                ct);
            var sized = wanted.Zip(found, (w, offset) => (w.Topic, w.Index, Bytes: offset?.SizeBytes))
                .Where(w => w.Bytes is not null).GroupBy(w => w.Topic, StringComparer.Ordinal)
                .Select(t => new LogDirTopic(t.Key, [.. t.Select(w => new LogDirPartition(w.Index, w.Bytes!.Value))]));
            return new DescribeLogDirsResponse(0, KafkaError.None, [new LogDir(KafkaError.None, path, [.. sized])]);
        }
        catch (ApiException e)
        {
            return new DescribeLogDirsResponse(0, KafkaError.None, [new LogDir(e.ToKafka(), path, [])]);
        }
    }

    private async Task<List<Wanted>> FindAsync(DescribeLogDirsRequest request, CancellationToken ct)
    {
        var asked = request.Topics?.SelectMany(t => t.Partitions.Select(p => (t.Name, p))).ToHashSet();
        return
        [
            .. (await topics.AllAsync(ct)).SelectMany(t => t.Partitions.Select((p, i) => new Wanted(t.Name, i, p)))
                .Where(w => asked?.Contains((w.Topic, w.Index)) != false),
        ];
    }

    private sealed record Wanted(string Topic, int Index, KnownPartition Partition);
}
