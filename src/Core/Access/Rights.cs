namespace Baton.Core.Access;

/// <summary>What one caller may do, by Kafka's rules: nothing without an ACL that allows it, and nothing that an ACL denies.</summary>
public sealed class Rights
{
    private readonly Acl[] _acls;

    /// <summary>The rights that these ACLs give.</summary>
    public Rights(IEnumerable<Acl> acls) => _acls = [.. acls];

    /// <summary>Of a superuser. No ACL applies to it.</summary>
    public static Rights Superuser { get; } = new([]);

    /// <summary>Whether these are the rights of <see cref="Superuser"/>.</summary>
    public bool IsSuperuser => ReferenceEquals(this, Superuser);

    /// <summary>Whether the operation is allowed on the resource with this Kafka name.</summary>
    public bool Allow(AclOperation operation, AclResource resource, string name)
    {
        var allowed = IsSuperuser;
        foreach (var acl in _acls)
        {
            if (acl.Covers(operation) && acl.Matches(resource, name))
            {
                if (acl.Deny)
                {
                    return false;
                }

                allowed = true;
            }
        }

        return allowed;
    }

    /// <summary>Whether an ACL denies the operation on the resource with this Kafka name, or for null on any of its kind.</summary>
    public bool Deny(AclOperation operation, AclResource resource, string? name) =>
        _acls.Any(acl => acl.Deny && acl.Covers(operation) && (name is null ? acl.Resource == resource : acl.Matches(resource, name)));

    /// <summary>Whether the operation is allowed on the cluster.</summary>
    public bool AllowOnCluster(AclOperation operation) => Allow(operation, AclResource.Cluster, Acl.ClusterName);

    /// <summary>Whether the operation is allowed on every resource of a kind, whatever its name.</summary>
    public bool AllowOnAll(AclOperation operation, AclResource resource)
    {
        var acls = Array.FindAll(_acls, acl => acl.Resource == resource && acl.Covers(operation));
        return IsSuperuser || (!acls.Any(acl => acl.Deny) && acls.Any(acl => acl is { Pattern: AclPattern.Literal, Name: Acl.Wildcard }));
    }

    /// <summary>Whether the operation is allowed on some resource of a kind, whether or not that resource exists.</summary>
    public bool AllowOnAny(AclOperation operation, AclResource resource) => IsSuperuser || _acls.Any(acl =>
        !acl.Deny && acl.Resource == resource && acl.Covers(operation)

        // No ACL has a NUL in its name, so only a deny of the whole prefix, or of everything, matches such a name.
        && Allow(operation, resource, acl.Pattern == AclPattern.Prefixed ? acl.Name + '\0' : acl.Name == Acl.Wildcard ? "\0" : acl.Name));
}
