using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Baton.Edge.Tls;

/// <summary>The part of a handshake's verdict that concerns the server's name.</summary>
public static class HostName
{
    /// <summary>Whether the certificate lacks the name or the address that was called.</summary>
    /// <remarks>
    /// macOS also reports a mismatch for a breach of Apple's rules for servers, such as a validity above 825 days (dotnet/runtime#666).
    /// Private CAs and keytool issue such certificates.
    /// </remarks>
    public static bool IsMismatch(SslPolicyErrors errors, X509Certificate2 certificate, string host)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            && !(OperatingSystem.IsMacOS() && Uri.CheckHostName(host) != UriHostNameType.Unknown && certificate.MatchesHostname(host));
    }
}
