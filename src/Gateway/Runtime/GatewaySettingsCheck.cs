using Baton.Core.Runtime.Text;
using Baton.Edge.Bodies;
using Baton.Edge.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Runtime;

/// <summary>Names the setting, its value (never a secret's) and the fix.</summary>
internal sealed class GatewaySettingsCheck : IValidateOptions<GatewaySettings>, IValidateOptions<ClusterSettings>
{
    public ValidateOptionsResult Validate(string? name, GatewaySettings options)
    {
        var wrong = new SettingProblems();
        if (!Names.IsValidId(options.Id))
        {
            wrong.Add("Gateway:Id", options.Id, "give this gateway an id that matches [a-z0-9][a-z0-9._-]{0,62}.");
        }

        wrong.CheckListenAddress("Gateway:ListenAddress", options.ListenAddress);
        wrong.CheckRange("Gateway:ListenPort", options.ListenPort, 0, 65_535);
        wrong.CheckRange("Gateway:MaxConnections", options.MaxConnections, 1, int.MaxValue);
        wrong.CheckRange("Gateway:HoldMs", options.HoldMs, 100, 600_000);
        wrong.CheckRange("Gateway:AttemptTimeoutMs", options.AttemptTimeoutMs, 50, 60_000);
        wrong.CheckRange("Gateway:ConnectTimeoutMs", options.ConnectTimeoutMs, 10, 60_000);
        wrong.CheckRange("Gateway:MaxRequestBytesInFlight", options.MaxRequestBytesInFlight, BodyLimits.BodyBytes, 1L << 40);
        wrong.CheckRange("Gateway:MaxAnswerBytesInFlight", options.MaxAnswerBytesInFlight, 0, 1L << 40);
        wrong.CheckRange("Gateway:MaxHeldRequests", options.MaxHeldRequests, 1, 1_000_000);
        wrong.CheckRange("Gateway:ProducersPerChannel", options.ProducersPerChannel, 1, 10_000);
        wrong.CheckLogFormat("Gateway:LogFormat", options.LogFormat);
        CheckRegistry(options, wrong);
        return wrong.Result();
    }

    public ValidateOptionsResult Validate(string? name, ClusterSettings options)
    {
        var wrong = new SettingProblems();
        if (options.AcceptClientSecret)
        {
            var fix = $"give the client secret of the cluster's nodes, at least {SecretForm.MinLength}.";
            wrong.CheckSecret("Cluster:ClientSecret", options.ClientSecret, fix);
        }

        wrong.CheckOptionalSecret("Cluster:AlternateClientSecret", options.AlternateClientSecret);
        wrong.CheckSecret(
            "Cluster:GatewaySecret", options.GatewaySecret, $"give the control plane's gateway secret, at least {SecretForm.MinLength}.");
        wrong.CheckDistinct(
            [("Cluster:GatewaySecret", options.GatewaySecret)],
            [("Cluster:ClientSecret", options.ClientSecret), ("Cluster:AlternateClientSecret", options.AlternateClientSecret)],
            "every client could then have nodes failed over");
        return wrong.Result();
    }

    // The address is not repeated, since it may have a password in it.
    private static void CheckRegistry(GatewaySettings options, SettingProblems wrong)
    {
        var isAddress = Uri.TryCreate(options.SchemaRegistryUrl, UriKind.Absolute, out var address)
            && address is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" };
        if (options.SchemaRegistryUrl.Length > 0 && !isAddress)
        {
            wrong.Add("Gateway:SchemaRegistryUrl is invalid: give one address such as https://registry:8081, without a password or query.");
        }
    }
}
