using Baton.Core.Access;
using Baton.Core.Metadata;
using FsCheck;
using FsCheck.Fluent;

namespace Baton.Core.Tests.Access;

/// <summary>Well-formed users and ACLs that cost no key derivation.</summary>
internal static class SampleUsers
{
    /// <summary>Any of the four commands, about few names so that they meet.</summary>
    public static Gen<MetadataCommand> AnyCommand { get; } = Gen.OneOf(
        from name in AnyName
        from mechanisms in Gen.SubListOf(ScramMechanism.Sha512, ScramMechanism.Sha256).Where(m => m.Count > 0)
        from password in Gen.Choose(1, 2)
        from mustBeNew in Gen.Elements(false, false, true)
        select (MetadataCommand)new PutUser(name, [.. mechanisms.Select(m => Verifier(password, m))], mustBeNew),
        from name in AnyName
        from mechanism in Gen.Elements<ScramMechanism?>(null, ScramMechanism.Sha256, ScramMechanism.Sha512)
        select (MetadataCommand)new DeleteUser(name, mechanism),
        AnyAcls.Select(acls => (MetadataCommand)new CreateAcls(acls)),
        AnyAcls.Select(acls => (MetadataCommand)new DeleteAcls(acls)));

    private static Gen<string> AnyName => Gen.Elements("ann", "Bob");

    private static Gen<Acl[]> AnyAcls =>
        Gen.SubListOf(Reads("ann", "a"), Reads("ann", "a") with { Deny = true }, Reads("Bob", "a"), Reads("Bob", "b"), Reads("*", "b"))
            .Where(acls => acls.Count > 0).Select(acls => acls.ToArray());

    public static ScramVerifier Verifier(int password, ScramMechanism mechanism = ScramMechanism.Sha256) =>
        new(mechanism, ScramVerifier.MinIterations, "c2FsdA==", ScramKeys.OfSalted(mechanism, BitConverter.GetBytes(password)));

    public static PutUser Put(string name, int password = 1) => new(name, [Verifier(password)]);

    public static Acl Reads(string user, string topic) => new(user, AclResource.Topic, topic, AclPattern.Literal, AclOperation.Read);

    public static IEnumerable<MetadataCommand> ManyAcls(string user, int count) =>
        Enumerable.Range(0, count).Select(i => Reads(user, $"t{i}")).Chunk(MetadataLimits.MaxAclsPerCommand).Select(a => new CreateAcls(a));
}
