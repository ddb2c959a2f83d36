using System.Net;
using System.Net.Sockets;
using Azure.Core;
using Azure.Identity;
using Baton.Deployment.Tools;

namespace Baton.Deployment;

/// <summary>What a deployment uses outside its process. Tests replace each part.</summary>
/// <param name="Tools">Runs azd, kubectl and baton.</param>
/// <param name="Credential">Has the tokens of the user who deploys.</param>
/// <param name="Http">Sends every request, to Azure and to the cluster.</param>
/// <param name="Time">The clock of deadlines, backoffs and certificates.</param>
public sealed record DeploymentDependencies(ITools Tools, TokenCredential Credential, HttpClient Http, TimeProvider Time)
{
    /// <summary>Opens a TCP connection, for the check of a Kafka port.</summary>
    public Func<DnsEndPoint, CancellationToken, Task<Stream>> ConnectAsync { get; init; } = ConnectSocketAsync;

    /// <summary>Those of this machine, with azd's login.</summary>
    /// <param name="tenantId">Without one, azd takes that of the variable <c>AZURE_SUBSCRIPTION_ID</c>, or else the user's own.</param>
    public static DeploymentDependencies OfThisMachine(string? tenantId = null)
    {
        var login = new AzureDeveloperCliCredentialOptions { TenantId = tenantId, ProcessTimeout = TimeSpan.FromMinutes(1) };

        // A redirect would take a function key to another host.
        var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        return new(new InstalledTools(), new AzureDeveloperCliCredential(login), http, TimeProvider.System);
    }

    internal static async Task<Stream> ConnectSocketAsync(DnsEndPoint address, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
