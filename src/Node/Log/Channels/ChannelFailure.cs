using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels;

/// <summary>Why a channel did not open here, or why its leadership ended.</summary>
internal sealed record ChannelFailure(Exception Cause, long Timestamp)
{
    /// <summary>No other node and no new term would do better.</summary>
    public bool IsDamage => Cause is WalDamagedException or InvalidDataException;

    /// <summary>The log has a later term. That is how every failover looks until the next heartbeat.</summary>
    public bool IsFence => Cause is WalFencedException or WalTermRefusedException;
}
