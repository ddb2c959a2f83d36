using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Baton.Edge.Tls;

/// <summary>The period in which a certificate is valid.</summary>
internal static class Validity
{
    public static DateTimeOffset Expiry(this X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());

    /// <summary>Such as "expired at 2026-01-01 00:00:00Z"; null if the certificate is valid at <paramref name="now"/>.</summary>
    public static string? OutsideValidity(this X509Certificate2 certificate, DateTimeOffset now)
    {
        var start = new DateTimeOffset(certificate.NotBefore.ToUniversalTime());
        return now > certificate.Expiry() ? string.Create(CultureInfo.InvariantCulture, $"expired at {certificate.Expiry():u}")
            : now < start ? string.Create(CultureInfo.InvariantCulture, $"is not valid before {start:u}")
            : null;
    }
}
