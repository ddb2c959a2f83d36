using System.Text.Json.Serialization;
using Baton.Core.Users;

namespace Baton.Core.Api;

/// <summary><c>GET /metadata/quotas</c>.</summary>
/// <param name="Lsn">They have not changed after this LSN.</param>
/// <param name="Quotas">By user, client id and key.</param>
public sealed record QuotasView(long Lsn, IReadOnlyList<Quota> Quotas);

/// <summary><c>POST /metadata/quotas</c>: sets or removes quotas, all or none. Others stay as they are.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AlterQuotasRequest(IReadOnlyList<Quota> Quotas) : IRequestBody;
