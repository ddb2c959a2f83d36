using Baton.Edge.Jobs;
using Baton.Edge.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Oidc;

/// <summary>Registers what accepts access tokens.</summary>
public static class OidcServices
{
    /// <summary>The settings, the issuer's keys and <see cref="TokenAuthenticator"/>.</summary>
    public static void AddOidc(this IServiceCollection services)
    {
        services.AddSettings<OidcSettings>(OidcSettings.Section);
        services.AddSingleton<IValidateOptions<OidcSettings>, OidcSettingsCheck>();
        AddAuthenticator(services);
    }

    /// <summary>The same for the control plane, which reads its settings while it is composed.</summary>
    /// <exception cref="InvalidOperationException">Settings do not fit each other.</exception>
    public static void AddOidc(this IServiceCollection services, IConfiguration configuration)
    {
        var settings = configuration.ReadSettings<OidcSettings>(OidcSettings.Section);
        if (new OidcSettingsCheck().Validate(name: null, settings).FailureMessage is { } problems)
        {
            throw new InvalidOperationException(problems);
        }

        services.AddSingleton(Options.Create(settings));
        AddAuthenticator(services);
    }

    private static void AddAuthenticator(IServiceCollection services)
    {
        services.AddSingleton<DiscoveryRetriever>();
        services.AddJobs<KeyRefresh>();
        services.AddSingleton<TokenAuthenticator>();
    }
}
