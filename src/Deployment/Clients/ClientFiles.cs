namespace Baton.Deployment.Clients;

/// <summary>The files that <c>azd up</c> leaves for the CLI and for clients.</summary>
/// <param name="EnvironmentFolder">The environment's folder under <c>.azure</c>.</param>
public sealed record ClientFiles(string EnvironmentFolder)
{
    /// <summary>The vault's secret <c>operator</c>, for <c>baton connect</c>.</summary>
    public string Secrets => Path.Combine(EnvironmentFolder, "baton-secrets.json");

    /// <summary>The CAs that the deployment trusts, as PEM.</summary>
    public string Ca => Path.Combine(EnvironmentFolder, "baton-ca.pem");
}
