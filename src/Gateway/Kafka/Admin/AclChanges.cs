using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Access;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>Writes ACLs. This gateway enforces a change before it responds.</summary>
internal sealed class AclChanges(Catalogue catalogue, UserCache users)
{
    /// <summary>Returns the ACLs that were not written, and why. After a failure the rest is not tried.</summary>
    public async Task<Dictionary<Acl, AdminResult>> WriteAsync(
        IEnumerable<Acl> acls, Func<Acl[], MetadataCommand> commandOf, CancellationToken ct)
    {
        Acl[] all = [.. acls.Distinct()];
        var written = 0;
        var failed = new Dictionary<Acl, AdminResult>();
        try
        {
            foreach (var chunk in all.Chunk(MetadataLimits.MaxAclsPerCommand))
            {
                await catalogue.WriteAsync(commandOf(chunk), ct);
                written += chunk.Length;
            }
        }
        catch (ApiException e)
        {
            failed = all.Skip(written).ToDictionary(acl => acl, _ => AdminResult.Of(e));
        }

        if (written > 0)
        {
            await users.RefreshAsync(ct);
        }

        return failed;
    }
}
