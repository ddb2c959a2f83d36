using System.Net.Security;
using Baton.Edge.Metrics;
using Baton.Edge.Settings;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Tls;

/// <summary>Adds TLS to a program. Settings are read at once; files reload until the services are disposed.</summary>
public static class TlsServices
{
    /// <summary>Registers the <see cref="TlsTrust"/> of <c>Tls:CaFile</c>, <c>Tls:Ca</c> and <c>Tls:ServerName</c>.</summary>
    /// <exception cref="InvalidSettingException">One is invalid.</exception>
    public static void AddTlsTrust(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var trust = TlsTrust.Load(Read("CaFile"), Read("Ca"), Read("ServerName"));
        services.AddSingleton(s => trust.Watch(Time(s), s.GetRequiredService<ILogger<TlsTrust>>()));

        TlsSetting Read(string name) => TlsSetting.Read(configuration, $"{TlsSetting.Section}:{name}");
    }

    /// <summary>Registers the certificate that <paramref name="section"/> configures, if it has one.</summary>
    /// <exception cref="InvalidSettingException">Its settings are invalid.</exception>
    public static void AddServerCertificate(this IServiceCollection services, IConfiguration configuration, string section)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        if (ServerCertificate.Load(configuration, section) is { } certificate)
        {
            services.AddSingleton(s => certificate.Watch(Time(s), s.GetRequiredService<ILogger<ServerCertificate>>()));
        }
    }

    /// <summary>The certificate of <paramref name="section"/>; null if it has none.</summary>
    public static ServerCertificate? FindCertificate(this IServiceProvider services, string section) =>
        services.GetServices<ServerCertificate>().FirstOrDefault(c => c.Section == section);

    /// <summary>Makes the listener speak only TLS, if <paramref name="section"/> has a certificate.</summary>
    public static void UseCertificate(this ListenOptions listen, string section)
    {
        ArgumentNullException.ThrowIfNull(listen);
        if (listen.ApplicationServices.FindCertificate(section) is not { } certificate)
        {
            return;
        }

        // As without TLS: the limits on connections and bodies assume one request per connection at a time.
        listen.Protocols = HttpProtocols.Http1;
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions { ServerCertificateContext = certificate.Current }),
        });
    }

    /// <summary>Defines the metric of when the program's certificates and CAs expire.</summary>
    public static void AddTlsMetrics(this IServiceProvider services)
    {
        var certificates = services.GetServices<ServerCertificate>().ToList();
        var trust = services.GetRequiredService<TlsTrust>();
        services.GetRequiredService<MetricRegistry>().Gauge(
            "baton_tls_certificate_expiry_timestamp_seconds", "When a certificate expires, in Unix seconds.", ["certificate"], Read);

        IEnumerable<Sample> Read()
        {
            foreach (var certificate in certificates)
            {
                var expiry = certificate.Chain.Min(c => c.Expiry());
                yield return new Sample(expiry.ToUnixTimeSeconds(), certificate.Section == TlsSetting.Section ? "http" : "kafka");
            }

            if (trust.Expiry is { } first)
            {
                yield return new Sample(first.ToUnixTimeSeconds(), "ca");
            }
        }
    }

    private static TimeProvider Time(IServiceProvider services) => services.GetRequiredService<TimeProvider>();
}
