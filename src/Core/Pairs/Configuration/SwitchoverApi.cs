using System.Text.Json.Serialization;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Configuration;

/// <summary><c>PUT /api/switchover</c>: a secondary is to be the primary at a set time.</summary>
/// <param name="To">The secondary.</param>
/// <param name="At">When.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ScheduleSwitchoverRequest(string To, DateTimeOffset At) : IRequestBody;

/// <summary>A switchover that waits for its time.</summary>
/// <param name="To">The secondary that is to be the primary.</param>
/// <param name="At">When (UTC).</param>
/// <param name="ScheduledAt">When that was ordered (UTC).</param>
public sealed record ScheduledSwitchover(string To, DateTimeOffset At, DateTimeOffset ScheduledAt);

/// <summary><c>GET /api/switchover</c>.</summary>
/// <param name="Scheduled">The one that waits for its time; absent where none does.</param>
/// <param name="Preconditions">With <c>to</c> in the query: what must hold for a switchover to that cluster, as it is now.</param>
public sealed record SwitchoverView(ScheduledSwitchover? Scheduled, IReadOnlyList<Precondition>? Preconditions = null);
