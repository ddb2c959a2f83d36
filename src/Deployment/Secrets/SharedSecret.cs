namespace Baton.Deployment.Secrets;

/// <summary>A secret that programs share, and its names in the vault and in azd. During a rotation it has two values.</summary>
internal sealed record SharedSecret(string Kind)
{
    public static IReadOnlyList<SharedSecret> All { get; } = [new("cluster"), new("replication"), new("client"), new("gateway")];

    public string Name => $"{Kind}-secret";

    /// <summary>Outside a rotation, this secret of the vault equals the current one.</summary>
    public string AlternateName => $"alternate-{Name}";

    public string Variable => $"BATON_CURRENT_{Kind.ToUpperInvariant()}_SECRET";

    /// <summary>Outside a rotation, this variable is empty.</summary>
    public string AlternateVariable => $"BATON_ALTERNATE_{Kind.ToUpperInvariant()}_SECRET";
}
