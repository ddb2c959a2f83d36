using System.Security.Cryptography.X509Certificates;
using Baton.Edge.Jobs;

namespace Baton.Edge.Tls;

/// <summary>Fails while a certificate in use has expired or is about to, and while a file's new content cannot be loaded.</summary>
public sealed class CertificateCheck(IEnumerable<ServerCertificate> certificates, TlsTrust trust, TimeProvider time) : IJobSource
{
    /// <summary>As often as the files are reloaded.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public IEnumerable<Job> Jobs()
    {
        foreach (var certificate in certificates)
        {
            yield return Expiry(
                certificate.Section == TlsSetting.Section ? "http-certificate" : "kafka-certificate",
                $"Renew the certificate of the settings {certificate.Section}:*. Clients cannot connect once it has expired.",
                () => certificate.Chain);
        }

        if (trust.Authorities.Count > 0)
        {
            // An old CA may stay in the file after a rotation.
            yield return Expiry(
                "ca-certificate",
                "Add a new CA to Tls:CaFile or Tls:Ca, and renew the certificates with it.",
                () => [trust.Authorities.MaxBy(ca => ca.Expiry())!]);
        }

        if (certificates.Any() || trust.Authorities.Count > 0)
        {
            // The grace covers a certificate and a key that are replaced one after the other.
            yield return new Job("certificate-reload", "Fix the file. Its previous content stays in use.", CheckReloadAsync)
            {
                Interval = Interval,
            };
        }
    }

    private Job Expiry(string name, string fix, Func<IEnumerable<X509Certificate2>> chain)
    {
        return new Job(name, fix, CheckAsync) { Interval = Interval, Grace = TimeSpan.Zero, IsPublic = true };

        Task CheckAsync(JobRun run)
        {
            var now = time.GetUtcNow();
            var problem = chain().OrderBy(c => c.Expiry()).Select(c => c.OutsideValidity(now) ?? c.ExpiresSoon(now))
                .FirstOrDefault(found => found is not null);
            if (problem is not null)
            {
                run.Fail($"the certificate {problem}");
            }

            return Task.CompletedTask;
        }
    }

    private Task CheckReloadAsync(JobRun run)
    {
        if (certificates.Select(c => c.ReloadFailure).Append(trust.ReloadFailure).FirstOrDefault(f => f is not null) is { } failure)
        {
            run.Fail(failure);
        }

        return Task.CompletedTask;
    }
}
