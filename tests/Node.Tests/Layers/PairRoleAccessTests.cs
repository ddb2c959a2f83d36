using System.Reflection;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;

namespace Baton.Node.Tests.Layers;

/// <summary>Every program reads a pair's role as a <see cref="PairRole"/>, and changes it only by an event.</summary>
public sealed class PairRoleAccessTests
{
    private static readonly string[] Projects = ["Core", "Storage", "Edge", "Node", "Gateway", "Functions"];

    [Fact]
    public void Only_the_stored_form_reads_and_writes_its_fields()
    {
        var accessors = typeof(StoredRole).GetProperties().SelectMany(p => p.GetAccessors()).Select(m => m.Name).Append(".ctor");

        Assert.Equal(["Core: Pairs.Roles.StoredRole"], CallersOf(typeof(StoredRole), accessors));
    }

    [Fact]
    public void Only_the_state_machine_and_the_stored_form_make_a_role()
    {
        var cases = typeof(PairRole).GetNestedTypes(BindingFlags.Public).Append(typeof(PairRole)).Append(typeof(RoleBasis));

        var makers = cases.SelectMany(type => CallersOf(type, [".ctor", "<Clone>$"])).Distinct().Order(StringComparer.Ordinal);

        Assert.Equal(
            ["PairRole", "PairTransitions", "RoleBasis", "StoredRole"], makers.Select(maker => maker.Replace("Core: Pairs.Roles.", "")));
    }

    [Fact]
    public void A_row_gets_its_role_from_an_event_or_from_the_table() => Assert.Equal(
        ["Core: Pairs.Configuration.ReplicateStanding", "Storage: Cluster.StandingRow"],
        CallersOf(typeof(ReplicateStanding), ["set_Mirror", "get_Mirror", "set_Superseded"]));

    [Fact]
    public void Only_the_configurations_store_applies_events() => Assert.Equal(
        ["Functions: Cluster.ReplicateConfigurationStore"],
        CallersOf(typeof(ReplicateStanding), [nameof(ReplicateStanding.After)]));

    private static string[] CallersOf(Type type, IEnumerable<string> methods) =>
    [
        .. (from project in Projects
            from method in methods
            from caller in SourceProject.Named(project).Types.CallersOf(type, method)
            select $"{project}: {caller}").Distinct().Order(StringComparer.Ordinal),
    ];
}
