using System.Security.Cryptography;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>Kafka's admin requests. Each is repeated until it has taken effect, also if that was an earlier attempt.</summary>
internal sealed class AdminClient(KafkaClient client)
{
    public const sbyte ScramSha256 = 1;

    private const int TimeoutMs = 20_000;
    private const sbyte Deny = 2, Allow = 3;
    private const int ScramIterations = 4_096;

    public KafkaClient Client => client;

    public static CreateAclsRequest RequestFor(IEnumerable<Acl> acls) => new([.. acls.Select(a => new AclCreation(
        (sbyte)a.Resource, a.Name, (sbyte)a.Pattern, $"User:{a.User}", Acl.Wildcard, (sbyte)a.Operation, a.Deny ? Deny : Allow))]);

    /// <summary>Returns its id; null if it existed already.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="partitions">How many.</param>
    /// <param name="configs">Such as <c>retention.ms=1000</c>.</param>
    public Task<Guid?> CreateTopicAsync(string name, int partitions, params string[] configs) => client.RetryAsync(async () =>
    {
        ConfigValue[] values = [.. configs.Select(config => config.Split('=')).Select(pair => new ConfigValue(pair[0], pair[1]))];
        var request = new CreateTopicsRequest([new(name, partitions, -1, [], values)], TimeoutMs, ValidateOnly: false);
        var created = (await client.CallControllerAsync<CreateTopicsResponse>(request)).Topics[0];
        Check(created.Error, created.ErrorMessage, KafkaError.TopicAlreadyExists);
        return created.Error == KafkaError.None ? created.TopicId : (Guid?)null;
    });

    public Task GrowTopicAsync(string name, int partitions) => client.RetryAsync(async () =>
    {
        var request = new CreatePartitionsRequest([new(name, partitions, null)], TimeoutMs, ValidateOnly: false);
        var grown = (await client.CallControllerAsync<CreatePartitionsResponse>(request)).Results[0];
        return Check(grown.Error, grown.ErrorMessage, KafkaError.InvalidPartitions, KafkaError.UnknownTopicOrPartition);
    });

    /// <summary>By id, so that a late attempt cannot delete a later topic of its name.</summary>
    public Task DeleteTopicAsync(Guid id) => client.RetryAsync(async () =>
    {
        var deleted = await client.CallControllerAsync<DeleteTopicsResponse>(new DeleteTopicsRequest([new(null, id)], [], TimeoutMs));
        return Check(deleted.Topics[0].Error, deleted.Topics[0].ErrorMessage, KafkaError.UnknownTopicId);
    });

    /// <summary>Creates the user or changes its password; null deletes it.</summary>
    public Task SetPasswordAsync(string user, string? password) => client.RetryAsync(async () =>
    {
        byte[] salt = [.. user.Select(c => (byte)c), .. new byte[16]];
        var request = password is null
            ? new AlterUserScramCredentialsRequest([new(user, ScramSha256)], [])
            : new AlterUserScramCredentialsRequest([], [new(user, ScramSha256, ScramIterations, salt, Salt(password, salt))]);
        var altered = (await client.CallControllerAsync<AlterUserScramCredentialsResponse>(request)).Results[0];
        return Check(altered.Error, altered.ErrorMessage, KafkaError.ResourceNotFound);
    });

    public Task CreateAclsAsync(IEnumerable<Acl> acls) => client.RetryAsync(async () =>
    {
        var created = await client.CallControllerAsync<CreateAclsResponse>(RequestFor(acls));
        return created.Results.All(result => Check(result.Error, result.ErrorMessage));
    });

    public Task DeleteAclsAsync(IEnumerable<Acl> acls) => client.RetryAsync(async () =>
    {
        var filters = acls.Select(a => new AclFilter(
            (sbyte)a.Resource, a.Name, (sbyte)a.Pattern, $"User:{a.User}", Acl.Wildcard, (sbyte)a.Operation, a.Deny ? Deny : Allow));
        var deleted = await client.CallControllerAsync<DeleteAclsResponse>(new DeleteAclsRequest([.. filters]));
        return deleted.Results.All(result => Check(result.Error, result.ErrorMessage));
    });

    public Task DeleteRecordsAsync(Partition partition, long before) => client.InsistAsync(async () =>
    {
        var leader = await client.LeaderAsync(partition.Topic, partition.Index);
        var request = new DeleteRecordsRequest([new(partition.Topic, [new(partition.Index, before)])], TimeoutMs);
        return (await leader.CallAsync<DeleteRecordsResponse>(request, client.RequestTimeout)).Topics[0].Partitions[0].Error;
    });

    private static byte[] Salt(string password, byte[] salt) =>
        Rfc2898DeriveBytes.Pbkdf2(password, salt, ScramIterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);

    private static bool Check(KafkaError error, string? detail, params KafkaError[] alreadyDone) =>
        error == KafkaError.None || alreadyDone.Contains(error) ? true : throw new KafkaException(error, detail);
}
