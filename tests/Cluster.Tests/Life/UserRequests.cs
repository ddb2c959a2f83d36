using System.Net.Http.Headers;
using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>What one ACL allows.</summary>
internal enum Right
{
    Read,
    Write,
    Delete,
    Commit,
    Transact,

    /// <summary>Over the cluster, and what belongs to other applications. It is never granted.</summary>
    Interfere,
}

/// <summary>A request that needs a right. It returns whether it was served or denied, and throws after any other error.</summary>
internal sealed record UserRequest(string Name, Right Needs, Func<Task<bool>> SendAsync);

/// <summary>The requests of a named user at one cluster, on a connection that it keeps.</summary>
internal sealed class UserRequests(Region region, string user, Ledger ledger, Topics topics)
{
    public const string Password = "password-of-the-application";

    private const string Prefix = "app.";
    private const int TimeoutMs = 20_000;
    private const sbyte Any = 1;

    private static readonly string QueuePath = HttpClients.PathOf(Topics.Queue, 0);

    private readonly KafkaClient _client =
        new(region.Client.Cluster, $"{user}.{region}", new ClientOptions { PinnedTo = region, User = user, Password = Password });

    public Region Region => region;

    public string User => user;

    public IReadOnlyList<UserRequest> All => field ??=
    [
        new("Fetch by id", Right.Read, () => FetchAsync(version: null)),
        new("Fetch by name", Right.Read, () => FetchAsync(FetchTopic.FirstVersionById - 1)),
        new("an HTTP read", Right.Read, () => CallHttpAsync($"{QueuePath}?offset=-1")),
        new("Produce", Right.Write, () => WriteAsync(ProduceAsync)),
        new("an HTTP write", Right.Write, () => WriteAsync(m => CallHttpAsync(QueuePath, HttpClients.RequestOf(m)))),
        Kafka(Right.Delete, new DeleteRecordsRequest([new(Topics.Queue, [new(0, 0)])], TimeoutMs)),
        Kafka(Right.Commit, new OffsetCommitRequest(Prefix + user, -1, "", null, -1, [new(Topics.Orders, [new(0, 1)])])),
        Kafka(Right.Commit, new OffsetFetchRequest("", null, [new(Prefix + user, [new(Topics.Orders, [0])])], RequireStable: false)),
        Kafka(Right.Transact, new InitProducerIdRequest(Prefix + user, TimeoutMs)),
        Kafka(Right.Interfere, new DeleteTopicsRequest([new(Topics.Orders, Guid.Empty)], [], TimeoutMs)),
        Kafka(Right.Interfere, new DeleteAclsRequest([new(Any, null, Any, null, null, Any, Any)])),
        Kafka(Right.Interfere, AdminClient.RequestFor([AclOf(user, Right.Write)])),
        Kafka(Right.Interfere, new AlterUserScramCredentialsRequest([new(user, AdminClient.ScramSha256)], [])),
        Kafka(Right.Interfere, new DeleteGroupsRequest(["billing"])),
        Kafka(Right.Interfere, new JoinGroupRequest("billing", TimeoutMs, TimeoutMs, "", null, "consumer", [new("range", new byte[1])])),
        Kafka(Right.Interfere, new EndTxnRequest("payer", 0, 0, Committed: true)),
    ];

    public static Acl AclOf(string user, Right right) => right switch
    {
        Right.Read => new(user, AclResource.Topic, Topics.Queue, AclPattern.Literal, AclOperation.Read),
        Right.Write => new(user, AclResource.Topic, Topics.Queue, AclPattern.Literal, AclOperation.Write),
        Right.Delete => new(user, AclResource.Topic, Topics.Queue, AclPattern.Literal, AclOperation.Delete),
        Right.Commit => new(user, AclResource.Group, Prefix, AclPattern.Prefixed, AclOperation.Read),
        Right.Transact => new(user, AclResource.TransactionalId, Prefix, AclPattern.Prefixed, AclOperation.Write),
        _ => throw new ArgumentOutOfRangeException(nameof(right), right, "It is never granted."),
    };

    /// <summary>Null if it was neither served nor denied.</summary>
    public async Task<bool?> TryAsync(UserRequest request)
    {
        try
        {
            return await request.SendAsync();
        }
        catch (Exception e) when (e is IOException or HttpRequestException or TimeoutException or OperationCanceledException)
        {
            _client.Cluster.Log.Write(_client.Name, $"{request.Name}: {e.Message}");
            return null;
        }
    }

    private static bool IsServed(KafkaError error) => error switch
    {
        KafkaError.None => true,
        KafkaError.TopicAuthorizationFailed or KafkaError.GroupAuthorizationFailed
            or KafkaError.TransactionalIdAuthorizationFailed or KafkaError.ClusterAuthorizationFailed => false,
        _ => throw new KafkaException(error),
    };

    private UserRequest Kafka(Right needs, object request) => new(request.GetType().Name, needs, () => CallAsync(request));

    private async Task<bool> CallAsync(object request) =>
        IsServed((await (await _client.BrokerAsync(0)).ErrorsAsync(request)).FirstOrDefault());

    private async Task<bool> FetchAsync(short? version)
    {
        var id = topics.PartitionOf(Topics.Queue, 0).TopicId;
        var topic = new FetchTopic(Topics.Queue, id, [new(0, -1, ledger.DeletedBefore, -1, -1, 1)]);
        var request = new FetchRequest(-1, 0, 1, 1, 0, 0, -1, [topic], [], _client.Options.Rack);
        var response = await (await _client.BrokerAsync(0)).CallAsync<FetchResponse>(request, version);
        KafkaException.ThrowIf(response.Error);
        var fetched = response.Topics[0].Partitions[0];
        return !fetched.Records.IsEmpty || fetched.Error == KafkaError.OffsetOutOfRange || IsServed(fetched.Error);
    }

    private async Task<bool> WriteAsync(Func<Message, Task<bool>> sendAsync)
    {
        var message = ledger.Send(user, isIdempotent: false, Topics.Queue, 0).Message;
        var isServed = await sendAsync(message);
        if (!isServed)
        {
            ledger.Hide(message, "was denied");
        }

        return isServed;
    }

    private Task<bool> ProduceAsync(Message message)
    {
        var batch = Batches.Write([message], _client.Process.GetUtcNow(), producer: null, sequence: 0, isTransactional: false);
        return CallAsync(new ProduceRequest(null, Acks: -1, TimeoutMs, [new(Topics.Queue, [new(0, batch)])]));
    }

    private async Task<bool> CallHttpAsync(string path, object? body = null)
    {
        var login = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{Password}")));
        var method = body is null ? HttpMethod.Get : HttpMethod.Post;
        var response = await region.Client.ExchangeAsync<object>(method, region.Address, path, body, h => h.Authorization = login)
            .WaitAsync(_client.RequestTimeout, _client.Process);
        return response.IsSuccess || response.Status == 403 ? response.IsSuccess : throw new HttpRequestException($"{response}");
    }
}
