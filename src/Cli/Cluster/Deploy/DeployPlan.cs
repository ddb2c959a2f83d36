using Baton.Deployment.Azd;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>The steps from the facts to the file, in their order.</summary>
/// <param name="Roles">Which cluster is, or will be, the primary.</param>
/// <param name="Steps">None for a pair that is right. Only the first can be run: later ones lack the outputs of earlier ones.</param>
/// <param name="Settings">Each cluster's settings afterwards.</param>
/// <param name="Notes">What the command cannot do for the operator.</param>
internal sealed record DeployPlan(
    PairRoles Roles, IReadOnlyList<Step> Steps, IReadOnlyDictionary<AzdEnvironment, AzdSettings> Settings, IReadOnlyList<string> Notes)
{
    /// <summary>Whether the pair's name is Traffic Manager's, or leads there.</summary>
    public bool UsesTrafficManager { get; init; }

    /// <summary>The name that follows the primary; null without one, or before Azure has given it.</summary>
    public string? PairHost { get; init; }
}

/// <summary>One change. Running it again is harmless.</summary>
/// <param name="Id">The same in every plan that has this step.</param>
/// <param name="Text">What it does, and why.</param>
internal closed record Step(string Id, string Text);

/// <summary>Stores values in an environment, which is created or refreshed first, and runs an azd command.</summary>
internal sealed record AzdStep(
    string Id, string Text, AzdEnvironment Environment, IReadOnlyDictionary<string, string> Values, params IReadOnlyList<string> Command)
    : Step(Id, Text);

/// <summary>Runs a command of <c>baton</c> on the primary.</summary>
internal sealed record CommandStep(string Id, string Text, params IReadOnlyList<string> Command) : Step(Id, Text)
{
    /// <summary>It would stop writes while the secondary is behind.</summary>
    public bool AwaitsCopy { get; init; }

    /// <summary>It fails until a new role assignment applies.</summary>
    public bool AwaitsRole { get; init; }
}
