using System.Collections;
using System.Text;
using Baton.Core.Metadata;
using Baton.Core.Users;
using Baton.Kafka;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Users, their ACLs and their connections.</summary>
internal static class TestUsers
{
    public const string Password = "password-of-the-test";

    public static ScramVerifier[] Verifiers { get; } = VerifiersOf(Password);

    public static ScramVerifier[] VerifiersOf(string password) =>
        [.. Enum.GetValues<ScramMechanism>().Select(m => ScramVerifier.Of(m, Encoding.UTF8.GetBytes(password), new byte[32]))];

    public static Acl OnTopic(string user, AclOperation operation, string name) =>
        new(user, AclResource.Topic, name, AclPattern.Literal, operation);

    public static Acl OnGroup(string user, AclOperation operation, string name) =>
        new(user, AclResource.Group, name, AclPattern.Literal, operation);

    public static Acl OnCluster(string user, AclOperation operation) =>
        new(user, AclResource.Cluster, Acl.ClusterName, AclPattern.Literal, operation);

    public static Task AddUserAsync(this KafkaScene scene, string name, params Acl[] acls) => acls.Length == 0
        ? scene.ChangeUsersAsync(new PutUser(name, Verifiers))
        : scene.ChangeUsersAsync(new PutUser(name, Verifiers), new CreateAcls(acls));

    public static async Task<RawClient> LogInAsync(this KafkaScene scene, string name, string password = Password)
    {
        var client = await RawClient.ConnectAsync(scene.Port);
        Assert.Equal(KafkaError.None, (await client.AuthenticateAsync("PLAIN", $"\0{name}\0{password}"))?.Error);
        return client;
    }

    /// <summary>All errors in a response, at any depth, in their order.</summary>
    public static KafkaError[] ErrorsOf(object? part) => part switch
    {
        KafkaError error => error == KafkaError.None ? [] : [error],
        null or string or ValueType => [],
        IEnumerable list => [.. list.Cast<object>().SelectMany(ErrorsOf)],
        _ => [.. part.GetType().GetProperties().SelectMany(p => ErrorsOf(p.GetValue(part)))],
    };
}
