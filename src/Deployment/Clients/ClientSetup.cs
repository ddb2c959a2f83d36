using System.Text;
using Baton.Deployment.Certificates;
using Baton.Deployment.Hooks;
using Baton.Deployment.Secrets;
using Baton.Deployment.Settings;

namespace Baton.Deployment.Clients;

/// <summary>Ends a deployment with the <see cref="ClientFiles"/>, a connected CLI, and a client configuration.</summary>
internal static class ClientSetup
{
    public static async Task RunAsync(HookContext hook)
    {
        var settings = hook.Settings;
        var files = hook.ClientFiles;
        var retries = hook.NewRetries();
        OwnerOnlyFile.Write(files.Secrets, Encoding.UTF8.GetBytes(await hook.ReadSecretAsync("operator", retries)));

        // Only the certificates: a user's file may hold the key too.
        var authorities = settings.Output("BATON_TLS_TRUSTED").Split(',').SelectMany(EncodedFile.PemCertificates);
        await File.WriteAllTextAsync(files.Ca, string.Concat(authorities.Select(ca => $"{ca.ExportCertificatePem()}\n")));

        await CliConnection.ConnectAsync(hook);
        if (!KafkaSetting.IsOpen(settings))
        {
            hook.Say("The Kafka port is closed. To open it, set BATON_KAFKA to true, and run azd up.");
            return;
        }

        var address = settings.Has("BATON_KAFKA_PAIR_HOST")
            ? $"{settings["BATON_KAFKA_PAIR_HOST"]}:{ClientConfiguration.PairPort}"
            : $"{ClientConfiguration.Host(settings)}:{ClientConfiguration.Port}";
        var hasPrivateCa = !KafkaCertificate.IsUsersOwn(await hook.ReadSecretAsync(KafkaCertificate.Secret, retries));
        var acceptsClientSecret = settings.Or("BATON_ACCEPT_CLIENT_SECRET", "true") == "true";
        hook.Say("\nGive a Kafka client this configuration:\n");
        hook.Say(ClientConfiguration.Format(address, files, hasPrivateCa, acceptsClientSecret));
    }
}
