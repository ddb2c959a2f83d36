using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Access;

/// <summary>Which changes of a password end the sessions of its user.</summary>
public sealed class PasswordChangeTests
{
    [Theory, Tier(Tier.Nightly)]
    [InlineData("users rotate app --immediately")]
    [InlineData("users rotate app;users rotate app --finish")]
    [InlineData("users remove app --yes")]
    public Task Passwords_set_through_Kafka_end_no_session_in_either_cluster_and_the_CLI_ends_all(string commands) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var cluster = pair.Cluster;
            using var admin = await cluster.ConnectAsync(cluster.A);
            var sessions = new List<KafkaConnection>();
            foreach (var (password, salt) in new[] { ("first", "a"), ("first", "b"), ("second", "b"), ("third", "c") })
            {
                Assert.Empty(await admin.ErrorsAsync(Set(password, salt)));
                await pair.UntilEqualAsync();
                sessions.AddRange(await Task.WhenAll(cluster.Regions.Select(region => cluster.ConnectAsync(region, Login(password)))));
            }

            await Assert.ThrowsAsync<LoginException>(() => cluster.ConnectAsync(cluster.A, Login("second")));
            foreach (var session in sessions)
            {
                Assert.Empty(await session.ErrorsAsync(new MetadataRequest(null)));
            }

            foreach (var command in commands.Split(';'))
            {
                Assert.DoesNotContain(sessions, session => session.IsClosed);
                await cluster.ExpectAsync($"{command} -c {cluster.A}");
                await pair.UntilEqualAsync();
            }

            await cluster.UntilAsync("all sessions have ended", () => sessions.TrueForAll(session => session.IsClosed));
        });

    [Fact]
    public Task Concurrent_changes_during_a_rotation_all_succeed_and_end_no_session() => KafkaScenario.RunAsync(async s =>
    {
        await s.AddUserAsync("app");
        using var session = await s.LogInAsync("app");
        using var other = await s.ConnectAsync();
        await s.Cluster.ExpectAsync("users rotate app");

        var errors = await Task.WhenAll(s.Client.ErrorsAsync(Set("one", "a")), other.ErrorsAsync(Set("two", "b")));

        Every.Item(errors, Assert.Empty);
        Assert.Empty(await session.ErrorsAsync(new MetadataRequest(null)));
    });

    private static ClientOptions Login(string password) => new() { Software = "test", User = "app", Password = password };

    private static AlterUserScramCredentialsRequest Set(string password, string salt)
    {
        var bytes = Encoding.UTF8.GetBytes(salt);
        var salted = ScramVerifier.Salted(ScramMechanism.Sha256, Encoding.UTF8.GetBytes(password), bytes, ScramVerifier.MinIterations);
        return new([], [new("app", AdminClient.ScramSha256, ScramVerifier.MinIterations, bytes, salted)]);
    }
}
