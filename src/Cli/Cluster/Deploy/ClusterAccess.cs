using System.Text;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Pairs.Configuration;
using Baton.Deployment.Azd;
using Baton.Deployment.Certificates;
using Baton.Deployment.Clients;
using Baton.Deployment.Secrets;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>How this machine reaches a deployed cluster. Reading the facts needs no saved profile, so a dry run saves none.</summary>
internal sealed class ClusterAccess
{
    private readonly ClusterProfile _profile;
    private readonly string _secrets;

    /// <param name="environment">The cluster's environment.</param>
    /// <param name="outputs">Its last provisioning.</param>
    /// <param name="secrets">The vault's secret <c>operator</c>.</param>
    /// <param name="files">Where <c>azd up</c> leaves that secret and the CA.</param>
    public ClusterAccess(AzdEnvironment environment, AzdSettings outputs, string secrets, ClientFiles files)
    {
        _secrets = secrets;
        Files = files;
        var authorities = outputs["BATON_TLS_TRUSTED"].Split(',').SelectMany(EncodedFile.PemCertificates);
        _profile = new(new Uri(outputs.Output("BATON_CONTROL_PLANE_URL")), new Uri(outputs.Output("BATON_GATEWAY_URL")), files.Secrets)
        {
            Ca = string.Concat(authorities.Select(ca => $"{ca.ExportCertificatePem()}\n")),
            TlsServerName = outputs.Output("BATON_TLS_SERVER_NAME"),
        };
        Name = ChooseName(outputs["BATON_CLUSTER_ID"], environment.Name);
    }

    /// <summary>Its name in <c>baton clusters</c>.</summary>
    public string Name { get; }

    public ClientFiles Files { get; }

    private string ServerName => _profile.TlsServerName!;

    public ClusterApi Open() => new(new NamedCluster(Name, _profile, ClusterSecrets.Parse(_secrets, "the Key Vault's secret operator")));

    /// <summary>Writes the files, which a machine lacks until it runs <c>azd up</c>.</summary>
    /// <returns>The command that saves the profile; null if it is saved, since that command also changes the default cluster.</returns>
    public string[]? Save()
    {
        OwnerOnlyFile.Write(Files.Secrets, Encoding.UTF8.GetBytes(_secrets));
        File.WriteAllText(Files.Ca, _profile.Ca);
        var profile = _profile.Trusting(new(ClusterProfile.CaOption, Files.Ca), new(ClusterProfile.ServerNameOption, ServerName));
        return ClusterProfiles.Read().Find(Name) == profile ? null :
        [
            "connect", Files.Secrets, "--url", $"{_profile.ControlPlane}", "--gateway", $"{_profile.Gateway}", "--name", Name,
            ClusterProfile.CaOption, Files.Ca, ClusterProfile.ServerNameOption, ServerName,
        ];
    }

    // Ids repeat between deployments, and another pair's profile must stay: it may be needed in an incident.
    private string ChooseName(string id, string environment)
    {
        var profiles = ClusterProfiles.Read().Clusters;
        var address = ClusterAddress.Normal($"{_profile.ControlPlane}");
        var saved = profiles.Where(p => p.Value.Login is null && ClusterAddress.Normal($"{p.Value.ControlPlane}") == address);
        string[] free = [id, environment, _profile.ControlPlane!.Authority];
        return saved.Select(p => p.Key).Order(StringComparer.Ordinal).FirstOrDefault()
            ?? Array.Find(free, name => !profiles.ContainsKey(name))
            ?? free[^1];
    }
}
