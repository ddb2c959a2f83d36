using System.Runtime.InteropServices;

namespace Baton.Core.Runtime.Time;

/// <summary>What a leader's clocks show at one moment.</summary>
/// <param name="Date">The date, as far as it is known. It may jump, either way and by any distance.</param>
/// <param name="Uptime">A clock that nobody sets. Between two moments it tells how much time has passed.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Moment(DateTimeOffset Date, TimeSpan Uptime);
