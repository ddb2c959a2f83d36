using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Gateway.Access;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Access;

/// <summary>Users, their ACLs and their Kafka connections.</summary>
internal static class KafkaUsers
{
    public const string Password = "password-of-the-test";

    public static ScramVerifier[] Verifiers { get; } =
        [.. Enum.GetValues<ScramMechanism>().Select(m => ScramVerifier.Of(m, Encoding.UTF8.GetBytes(Password), new byte[32]))];

    public static Acl OnTopic(string user, AclOperation operation, string name) =>
        new(user, AclResource.Topic, name, AclPattern.Literal, operation);

    public static Acl OnGroup(string user, AclOperation operation, string name) =>
        new(user, AclResource.Group, name, AclPattern.Literal, operation);

    public static Acl OnCluster(string user, AclOperation operation) =>
        new(user, AclResource.Cluster, Acl.ClusterName, AclPattern.Literal, operation);

    public static Task AddUserAsync(this KafkaScenario s, string name, params Acl[] acls) => acls.Length == 0
        ? s.ChangeUsersAsync(new PutUser(name, Verifiers))
        : s.ChangeUsersAsync(new PutUser(name, Verifiers), new CreateAcls(acls));

    /// <summary>Changes users or ACLs, and waits until the gateway's long poll has brought the change.</summary>
    public static async Task ChangeUsersAsync(this KafkaScenario s, params MetadataCommand[] commands)
    {
        var changed = s.Gateway.Services.GetRequiredService<UserCache>().Changed;
        await s.Http.RunAsync(commands);
        await changed;
    }

    public static Task<KafkaConnection> LogInAsync(this KafkaScenario s, string name, string password = Password) =>
        s.ConnectAsync(new() { Software = "test", User = name, Password = password });

    /// <summary>From now on the gateway learns of users only by a current read.</summary>
    public static async Task StallUserPollsAsync(this KafkaScenario s)
    {
        var reads = Tap.Intercept(s.Node, "GET /metadata/users", (http, next) =>
            http.Request.QueryString.HasValue ? ResponseFaults.LoseRequestAsync(http, next) : next(http));
        await s.Cluster.UntilAsync("the poll that was in flight has ended", () => reads.Requests.Exists(read => read.Query.Length > 0));
    }
}
