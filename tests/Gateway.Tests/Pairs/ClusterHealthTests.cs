using Baton.Core.Pairs.Mirroring;
using Baton.Gateway.Pairs;

namespace Baton.Gateway.Tests.Pairs;

public sealed class ClusterHealthTests
{
    [Fact]
    public void The_role_comes_from_a_node_that_knows_the_primary_even_if_it_leads_nothing()
    {
        var known = new MirrorRoleView("b", "a", 2, "b", []);
        var doubt = known with { IsAttaching = true };

        Assert.Same(known, new ClusterHealth([new(doubt, LeadsAny: true, false), new(known, LeadsAny: false, false)], []).Role);
    }
}
