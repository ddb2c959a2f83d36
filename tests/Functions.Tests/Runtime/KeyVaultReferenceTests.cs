using System.Collections.Concurrent;
using Baton.DevHost.Processes;
using Baton.Gateway;
using Baton.Node;

namespace Baton.Functions.Tests.Runtime;

[RealTime("A child process")]
public sealed class KeyVaultReferenceTests
{
    private const string Reference = "@Microsoft.KeyVault(VaultName=kv-baton;SecretName=cluster-secret)";

    [Theory, Tier(Tier.Gate)]
    [InlineData("control plane", "Cluster:GatewaySecret", "Cluster:Secret", "Hooks:Secret")]
    [InlineData("node", "Cluster:AlternateSecret", "Cluster:ClientSecret", "Storage:ConnectionString")]
    [InlineData("gateway", "Cluster:ClientSecret", "Cluster:GatewaySecret", "Kafka:Certificate")]
    public async Task An_unresolved_reference_stops_the_program_with_a_line_for_each_setting(string program, params string[] settings)
    {
        var environment = settings.ToDictionary(
            name => name.Replace(":", "__", StringComparison.Ordinal), _ => $" {Reference}\n", StringComparer.Ordinal);
        environment["APPSETTING_Cluster__Secret"] = Reference;
        var assembly = program switch
        {
            "node" => typeof(NodeApplication).Assembly.Location,
            "gateway" => typeof(GatewayApplication).Assembly.Location,
            _ => typeof(Composition).Assembly.Location,
        };
        var errors = new ConcurrentQueue<string>();
        await using var app = ChildProcess.Start(
            new ChildProcessStart(program, "dotnet", [assembly], Environment: environment, OnErrorLine: errors.Enqueue));

        await app.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);

        Assert.Equal(2, app.ExitCode);
        Assert.Equal(settings.Select(name => $"{name} is an unresolved Key Vault reference"), errors.Select(line => line.Split(": ")[0]));
    }
}
