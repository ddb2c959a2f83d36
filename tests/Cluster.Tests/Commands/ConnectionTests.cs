using System.Runtime.Versioning;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Where <c>baton</c> keeps and sends its keys, and what it says when a request fails.</summary>
public sealed class ConnectionTests
{
    private const string Timeline = "GET /api/timeline";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Fact]
    public Task Each_failure_has_its_exit_code_and_says_what_to_do() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var variables = cluster.Operator.Variables;
        (variables["BATON_URL"], variables["BATON_FUNCTION_KEY"]) = ($"{cluster.A.ControlPlaneUrl}", "wrong");
        await AssertFailsAsync("timeline", 2, "rejected the function key from BATON_FUNCTION_KEY");

        // A key that was read from a file ends with a line break.
        variables["BATON_FUNCTION_KEY"] = $"{FunctionsHost.FunctionKey}\n";
        await AssertFailsAsync("operation move-1", 1, "Refused: ");

        var proxy = Tap.Intercept(
            cluster.A.ControlPlane, Timeline, (http, _) => Results.Content("<html>Welcome</html>", "text/html").ExecuteAsync(http));
        await AssertFailsAsync("timeline", 2, "returned an unexpected response");
        proxy.Remove();

        cluster.A.Storage.Throttle();
        await AssertFailsAsync("timeline", 2, "is temporarily unavailable: ");

        async Task AssertFailsAsync(string command, int exitCode, string error)
        {
            var run = await cluster.Operator.RunAsync(command);
            Assert.Contains(error, run.Error, StringComparison.Ordinal);
            Assert.Equal((exitCode, ""), (run.ExitCode, run.Printed));
        }
    });

    [Fact]
    public Task Concurrent_connects_keep_both_profiles() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var connect = $"connect {cluster.Operator.SaveSecrets(cluster.A)} --url {cluster.A.ControlPlaneUrl}";

        await Task.WhenAll(cluster.ExpectAsync($"{connect} --name first"), cluster.ExpectAsync($"{connect} --name second"));

        await cluster.ExpectAsync("clusters", 0, "first");
        await cluster.ExpectAsync("clusters", 0, "second");
    });

    [Fact]
    public Task Connect_takes_a_data_folder_and_the_address_of_the_API() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var folder = Directory.CreateDirectory(cluster.Operator.PathOf("data")).FullName;
        var connect = $"connect {folder} --url {new Uri(cluster.A.ControlPlaneUrl, "api/")}";
        await cluster.ExpectAsync(connect, 2, "is a folder, and has no secrets-<id>.json");

        File.Move(cluster.Operator.SaveSecrets(cluster.A), Path.Combine(folder, "secrets-a.json"));
        await cluster.ExpectAsync(connect, 0, $"Connected a at {cluster.A.ControlPlaneUrl}:");
        await cluster.ExpectAsync("timeline");

        File.Move(cluster.Operator.SaveSecrets(cluster.A), Path.Combine(folder, "secrets-b.json"));
        await cluster.ExpectAsync(connect, 2, "has the secrets of several clusters");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_key_is_not_sent_on_to_another_address() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var other = $"http://{cluster.A.Address}/api/timeline";
        Tap.Intercept(cluster.A.ControlPlane, Timeline, (http, _) => Results.Redirect(other).ExecuteAsync(http));
        var followed = Tap.Watch(cluster.A.Gateways[0], Timeline);

        await cluster.ExpectAsync("timeline", 2, $"redirected to {other}");

        Assert.Empty(followed.Requests);
    });

    [Fact, Needs(Tool.Unix)]
    [UnsupportedOSPlatform("windows")]
    public Task Secrets_that_others_may_read_are_not_used_and_the_profiles_are_the_owners_alone() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            const UnixFileMode ownersAlone = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            var (file, profiles) = (cluster.Operator.SaveSecrets(cluster.A), cluster.Operator.ProfilesFile);
            File.SetUnixFileMode(file, ownersAlone | UnixFileMode.GroupRead);

            await cluster.ExpectAsync($"connect {file} --url {cluster.A.ControlPlaneUrl}", 2, $"chmod 600 {file}");
            File.SetUnixFileMode(file, ownersAlone);
            await cluster.ExpectAsync($"connect {file} --url {cluster.A.ControlPlaneUrl}");

            Assert.Equal(ownersAlone, File.GetUnixFileMode(profiles));
            Assert.DoesNotContain(FunctionsHost.FunctionKey, File.ReadAllText(profiles), StringComparison.Ordinal);
        });
}
