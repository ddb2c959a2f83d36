extern alias cli;

using Baton.Core.Metadata;
using cli::Baton.Cli.Coordination.Groups;

namespace Baton.Cli.Tests;

/// <summary>What <c>groups</c> prints.</summary>
public sealed class GroupTextTests
{
    private static readonly GroupView Classic = new("audit", "consumer", GroupState.CompletingRebalance, 3, "m1", [new("m1", "app")]);

    private static readonly GroupView Consumer =
        new("billing", "consumer", GroupState.CompletingRebalance, 7, null, [new("m2", "app", ["orders"], "orders:0,1")])
        {
            Type = "consumer",
            Assignor = "uniform",
        };

    [Fact]
    public void Groups_are_listed_with_their_protocol_and_its_name_for_their_state()
    {
        using var terminal = new Terminal();

        GroupsCommand.Print(terminal.Output, [Classic, Consumer]);

        Assert.Equal(["audit CompletingRebalance 1 3 m1 classic", "billing Reconciling 1 7 - consumer"], terminal.Rows.Skip(1));
    }

    [Fact]
    public void A_group_of_the_consumer_protocol_is_shown_with_its_assignor_and_assignments()
    {
        using var terminal = new Terminal();

        GroupsCommand.Print(terminal.Output, Consumer);

        Assert.Equal(
            ["billing  Reconciling, generation 7, consumer protocol, uniform assignor", "  member m2  app  orders:0,1"],
            terminal.Lines.Take(2));
    }
}
