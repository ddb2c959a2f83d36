using System.Collections.Concurrent;
using Baton.DevHost.Processes;
using Baton.Edge.Settings;
using Baton.Gateway;
using Baton.Node;
using Microsoft.Extensions.Configuration;

namespace Baton.Functions.Tests.Runtime;

public sealed class RemovedSettingTests
{
    [Theory]
    [InlineData(ServerKind.ControlPlane, "Cluster__RequireNodeSecret", "false", "Cluster:RequireNodeSecret is \"false\": .*remove it")]
    [InlineData(ServerKind.Gateway, "ControlPlane__Key", "a-key", @"ControlPlane:Key is ""\(hidden\)"": .*Set Cluster:GatewaySecret")]
    [InlineData(ServerKind.ControlPlane, "Replication__RefuseWritesWhenSuperseded", "false", ".* is \"false\": .*confirm-primary")]
    [InlineData(ServerKind.Gateway, "Kafka__PairNameShared", "true", "Kafka:PairNameShared is \"true\": Cluster:Paired")]
    [InlineData(ServerKind.Gateway, "Kafka__RedirectsReaders", "false", "Kafka:RedirectsReaders is \"false\": .*baton-read-copy")]
    [InlineData(ServerKind.Node, "Node__UseJournal", "false", "Node:UseJournal is \"false\": .*Remove it")]
    [RealTime("A child process")]
    public async Task A_removed_setting_stops_the_program_that_read_it_with_the_step_to_take(
        ServerKind server, string variable, string value, string line)
    {
        var assembly = server switch
        {
            ServerKind.Node => typeof(NodeApplication).Assembly.Location,
            ServerKind.Gateway => typeof(GatewayApplication).Assembly.Location,
            _ => typeof(Composition).Assembly.Location,
        };
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { [variable] = value };
        var errors = new ConcurrentQueue<string>();
        await using var app = ChildProcess.Start(
            new ChildProcessStart($"{server}", "dotnet", [assembly], Environment: environment, OnErrorLine: errors.Enqueue));

        await app.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);

        Assert.Equal(2, app.ExitCode);
        Assert.Matches($"^{line}", Assert.Single(errors));
    }

    [Theory]
    [InlineData(ServerKind.ControlPlane, "Cluster:RequireNodeSecret", "True")]
    [InlineData(ServerKind.ControlPlane, "Cluster:RequireNodeSecret", "")]
    [InlineData(ServerKind.Node, "Cluster:RequireNodeSecret", "false")]
    [InlineData(ServerKind.Node, "Node:UseJournal", "true")]
    [InlineData(ServerKind.Node, "ControlPlane:Key", "a-key")]
    [InlineData(ServerKind.Gateway, "ControlPlane:Key", "")]
    [InlineData(ServerKind.Gateway, "Kafka:RedirectsReaders", "true")]
    public void A_value_that_changes_nothing_and_a_setting_of_another_program_are_accepted(ServerKind server, string name, string value)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(name, value)]).Build();

        Assert.Null(Record.Exception(() => configuration.RejectRemovedSettings(server)));
    }

    [Theory]
    [InlineData("true", "True", true)]
    [InlineData("false", "false", true)]
    [InlineData("true", "false", false)]
    [InlineData("false", "true", false)]
    public void A_replaced_setting_is_accepted_only_beside_a_successor_that_agrees(string replaced, string successor, bool isAccepted)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Kafka:PairNameShared", replaced), new("Cluster:Paired", successor)])
            .Build();

        var refusal = Record.Exception(() => configuration.RejectRemovedSettings(ServerKind.Gateway));

        Assert.Equal(isAccepted, refusal is null);
    }
}
