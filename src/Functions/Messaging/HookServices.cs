using Baton.Functions.Replication;

namespace Baton.Functions.Messaging;

/// <summary>What webhooks are made of.</summary>
internal static class HookServices
{
    /// <summary>Registers it with its settings.</summary>
    /// <exception cref="InvalidSettingException">A setting is missing or unfit.</exception>
    public static IServiceCollection AddHooks(this IServiceCollection services, IConfiguration configuration) => services
        .AddSingleton(HookOptions.From(configuration))
        .AddSingleton<HookClient>()
        .AddSingleton<HookOutbox>()
        .AddSingleton<HookDelivery>()
        .AddSingleton<PromotionVeto>();
}
