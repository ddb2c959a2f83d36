using System.Text;
using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Commands.Login;

/// <summary>
/// An administrator, who has the secrets, and a person on another machine, who has none. A login needs TLS or loopback, so the servers
/// also get loopback addresses of the test's network.
/// </summary>
internal sealed class LoginScene(TestCluster cluster, TestIssuer issuer, Operator person)
{
    public const string GatewayA = "http://127.0.0.2", GatewayB = "http://127.0.0.3";
    public const string PlaneA = "http://127.0.1.2", PlaneB = "http://127.0.1.3";
    public const string Entra = $"--entra {TestIssuer.Audience}";

    public TestCluster Cluster => cluster;

    public TestIssuer Issuer => issuer;

    public Operator Person => person;

    public static Task RunAsync(Func<LoginScene, Task> test) => RunAsync(regions: 1, test);

    public static Task RunAsync(int regions, Func<LoginScene, Task> test) => TestCluster.RunAsync(
        Pair.Plan with { Regions = regions, Settings = TokenLoginTests.OidcSettings, Timeout = TimeSpan.FromHours(2) },
        async cluster =>
        {
            foreach (var (index, region) in cluster.Regions.Index())
            {
                cluster.Network.Balance($"127.0.0.{index + 2}", region.Gateways.Select(gateway => gateway.Host));
                cluster.Network.Balance($"127.0.1.{index + 2}", [region.ControlPlane.Host]);
            }

            var issuer = await TokenLoginTests.StartIssuerAsync(cluster);
            if (regions > 1)
            {
                await cluster.Pair.AttachAsync();
            }

            using var person = new Operator(cluster, "laptop");
            await test(new LoginScene(cluster, issuer, person));
        });

    /// <summary>The command that a refusal prints, without <c>baton</c> and without a shell's quotes.</summary>
    public static string GrantIn(CommandResult refused)
    {
        var grants = refused.Error.Split('`').Where(part => part.StartsWith("baton users grant ", StringComparison.Ordinal)).ToList();
        Assert.True(refused.ExitCode == 1 && grants.Count == 1, $"No single grant in: {refused.Output}");
        return grants[0]["baton ".Length..].Replace("'", "", StringComparison.Ordinal);
    }

    /// <summary>Adds a user at <c>a</c>, and makes its password the person's standard input.</summary>
    public async Task<string> AddUserAsync(string name, string? rights = null)
    {
        var password = (await cluster.ExpectAsync($"users add {name} -c a")).Split(' ')[^1];
        if (rights is not null)
        {
            await cluster.ExpectAsync($"users grant {name} {rights} -c a");
        }

        person.Input = Encoding.UTF8.GetBytes($"{password}\n");
        return password;
    }

    public async Task LogInAsync(string name, string? rights = null)
    {
        await AddUserAsync(name, rights);
        await ExpectAsync($"login {GatewayA} --user {name}");
        person.Input = [];
    }

    /// <summary>Runs a command as the person.</summary>
    public async Task<CommandResult> ExpectAsync(string command, int exitCode = 0, string text = "")
    {
        var result = await person.RunAsync(command);
        Assert.True(
            result.ExitCode == exitCode && result.Output.Contains(text, StringComparison.Ordinal),
            $"Expected exit code {exitCode} and \"{text}\" of `baton {command}`, but got {result.ExitCode}:\n{result.Output}");
        return result;
    }

    /// <summary>The person's files that have the text.</summary>
    public List<string> FilesWith(string text) =>
    [
        .. Directory.GetFiles(person.PathOf(""), "*", SearchOption.AllDirectories)
            .Where(file => File.ReadAllText(file).Contains(text, StringComparison.Ordinal)),
    ];
}
