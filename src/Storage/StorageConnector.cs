using System.Net;

namespace Baton.Storage;

/// <summary>Opens the connections to storage and to Entra ID. A server's own keeps working while the name resolver is silent.</summary>
public delegate ValueTask<Stream> StorageConnector(DnsEndPoint endpoint, CancellationToken cancellationToken);
