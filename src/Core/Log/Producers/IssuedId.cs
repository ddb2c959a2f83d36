using System.Runtime.InteropServices;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Producers;

/// <summary>
/// A Kafka producer id that says where in a cluster's metadata log it was issued. Each is the time tick of a record of its own. Ticks rise
/// with every record whatever the clocks do, so these ids are unique, and ordered among each other and with the creations of topics. Ticks
/// of two clusters are never compared.
/// <code>
/// bits 61 to 54   0xBA. Other ids are random, as before 0.5.0, or invented by their client
/// bits 53 to 43   the issuer: the cluster's slot in 3 bits, and the low 8 bits of its epoch
/// bits 42 to 0    the tick since 2024, divided by 128
/// </code>
/// </summary>
/// <param name="Issuer">The cluster and its epoch. Ticks of different issuers cannot be compared.</param>
/// <param name="Tick">The time tick of its record.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct IssuedId(int Issuer, long Tick)
{
    /// <summary>The tick of an id is a multiple of this. More than 8,000 ids a second push the log's ticks ahead of the clock.</summary>
    public const long TicksPerId = 128;

    private const long Tag = 0xBA;
    private const int TagAt = 54;
    private const int IssuerAt = 43;
    private const int Epochs = 256;
    private const long Serials = 1L << IssuerAt;

    private static readonly long FirstTick = TimeTicks.FromInstant(new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero));

    /// <summary>The id for the record at <paramref name="tick"/>; null outside the years 2024 to 2058.</summary>
    public static long? ProducerIdOf(int issuer, long tick)
    {
        var serial = (tick - FirstTick) / TicksPerId;
        return serial is >= 0 and < Serials ? (Tag << TagAt) | ((long)issuer << IssuerAt) | serial : null;
    }

    /// <summary>The reverse of <see cref="ProducerIdOf"/>; null for any other id.</summary>
    public static IssuedId? Of(long producerId) => producerId >> TagAt == Tag
        ? new IssuedId((int)((producerId - (Tag << TagAt)) >> IssuerAt), FirstTick + (producerId % Serials * TicksPerId))
        : null;

    /// <summary>A cluster as an issuer in the present epoch; null if it has no slot. One that has never mirrored has the first.</summary>
    public static int? IssuerOf(string clusterId, MirrorState? mirror) =>
        mirror is null ? 0 : ((mirror.BrokerIdOf(clusterId) - 1) * Epochs) + (int)(mirror.Epoch % Epochs);

    /// <summary>Whether it was issued since the last forced promotion.</summary>
    public bool IsOfEpoch(MirrorState? mirror) => IsOfEpoch(mirror?.Epoch ?? 0);

    /// <summary>Whether it was issued in that epoch of its cluster.</summary>
    public bool IsOfEpoch(long epoch) => Issuer % Epochs == epoch % Epochs;

    /// <summary>Whether it was issued after the record of its issuer's metadata that has the time <paramref name="at"/>.</summary>
    public bool IsAfter(DateTimeOffset at) => TimeTicks.ToInstant(Tick) > at;
}

/// <summary>The metadata leader's response to a gateway that needs an id for an idempotent producer.</summary>
/// <param name="ProducerId">The id.</param>
public sealed record ProducerIdResponse(long ProducerId);
