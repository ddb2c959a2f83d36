using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Baton.Edge.Tls;

/// <summary>The period in which a certificate is valid.</summary>
internal static class Validity
{
    private static readonly TimeSpan Notice = TimeSpan.FromDays(14);

    public static DateTimeOffset Expiry(this X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());

    /// <summary>Such as "expired at 2026-01-01 00:00:00Z"; null if the certificate is valid at <paramref name="now"/>.</summary>
    public static string? OutsideValidity(this X509Certificate2 certificate, DateTimeOffset now)
    {
        var start = new DateTimeOffset(certificate.NotBefore.ToUniversalTime());
        return now > certificate.Expiry() ? string.Create(CultureInfo.InvariantCulture, $"expired at {certificate.Expiry():u}")
            : now < start ? string.Create(CultureInfo.InvariantCulture, $"is not valid before {start:u}")
            : null;
    }

    /// <summary>
    /// Such as "expires at 2026-01-01 00:00:00Z"; null until its last two weeks, or the last sixth of a shorter life. Key Vault and
    /// cert-manager renew before that by default.
    /// </summary>
    public static string? ExpiresSoon(this X509Certificate2 certificate, DateTimeOffset now)
    {
        var left = certificate.Expiry() - now;
        return left < Notice && left < (certificate.NotAfter - certificate.NotBefore) / 6
            ? string.Create(CultureInfo.InvariantCulture, $"expires at {certificate.Expiry():u}")
            : null;
    }
}
