using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Promotion;

/// <summary>The operation id of a promotion, made from what is asked and from what version, so that two requests at once are one promotion.</summary>
public static class PromotionOperationId
{
    /// <summary><c>promote-{version}-{fingerprint of the configuration}</c>, and the mode if the operator chose one.</summary>
    public static string For(ReplicateConfiguration configuration, ReplicateConfigurationMeta meta, PromotionMode? promoteAs = null)
    {
        ArgumentNullException.ThrowIfNull(meta);
        var mode = promoteAs is null ? "" : $"-{promoteAs}".ToLowerInvariant();
        return $"promote-{meta.Version}-{ReplicateEquality.Fingerprint(configuration)}{mode}";
    }
}
