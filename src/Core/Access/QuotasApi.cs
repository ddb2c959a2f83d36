using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Access;

/// <summary><c>GET /metadata/quotas</c>.</summary>
/// <param name="Lsn">They have not changed after this LSN.</param>
/// <param name="Quotas">By user, client id and key.</param>
public sealed record QuotasView(long Lsn, IReadOnlyList<Quota> Quotas);

/// <summary><c>POST /metadata/quotas</c>: sets or removes quotas, all or none. Others stay as they are.</summary>
/// <schema name="quotas">minItems: 1, maxItems: 1000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AlterQuotasRequest(IReadOnlyList<Quota> Quotas) : IRequestBody;

/// <summary><c>GET /status/throttled</c>: whom one gateway has throttled in the last minute, by a quota that is still the same.</summary>
/// <param name="GatewayId">The gateway that responded. Others throttle by themselves.</param>
/// <param name="Clients">By user, client id and key.</param>
/// <param name="IsComplete">False if there were more than it lists.</param>
/// <schema name="clients">maxItems: 1000</schema>
public sealed record ThrottledView(string GatewayId, IReadOnlyList<ThrottledClient> Clients, bool IsComplete);

/// <summary>The connections of one user with one client id.</summary>
/// <param name="User">The user.</param>
/// <param name="ClientId">Empty for HTTP requests.</param>
/// <param name="Quota">The quota that they exceeded, perhaps together with others.</param>
/// <param name="ThrottleMs">Their last throttle time.</param>
public sealed record ThrottledClient(string User, string ClientId, Quota Quota, int ThrottleMs);
