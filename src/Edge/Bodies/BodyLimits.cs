using Baton.Core.Runtime.Limits;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Baton.Edge.Bodies;

/// <summary>Bounds of a request's body, the same at every door: a gateway must not take what a node then refuses.</summary>
public static class BodyLimits
{
    /// <summary>Bytes of a request's body, unpacked.</summary>
    public const int BodyBytes = 8 * 1024 * 1024;

    /// <summary>A body up to this long is small: it finds room whatever the large ones take, and may come slowly.</summary>
    public const int SmallBytes = 64 * 1024;

    /// <summary>
    /// Bytes of a body above its limit that are read and thrown away before it is refused: many clients look for an answer only when they
    /// have sent everything. A longer one is refused at once.
    /// </summary>
    public const int DiscardedBytes = 16 * 1024 * 1024;

    /// <summary>
    /// How fast a body above <see cref="SmallBytes"/> comes, and how fast an answer is taken, on the average: what waits for a slow client
    /// takes memory that others need.
    /// </summary>
    public static MinDataRate LeastRate { get; } = new(bytesPerSecond: 16 * 1024, gracePeriod: TimeSpan.FromSeconds(10));

    /// <summary>The limit of <see cref="BodyBytes"/>.</summary>
    public static Limit Body { get; } = new("http_body_bytes", BodyBytes, "Split the request.");
}
