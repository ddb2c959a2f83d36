using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Access.SampleUsers;

namespace Baton.Core.Tests.Access;

/// <summary>Users and ACLs in the metadata and its snapshots.</summary>
public sealed class UserCommandTests
{
    private static readonly ScramVerifier Sha512 = Verifier(1, ScramMechanism.Sha512);

    private static readonly MetadataState Ann =
        Catalogue.Of(new PutUser("ann", [Sha512, Verifier(1)]), new CreateAcls([Reads("ann", "a"), Reads("bob", "a")]));

    public static TheoryData<string, MetadataCommand> Malformed { get; } = new()
    {
        { "name must be", Put("") },
        { "name must be", Put(new string('a', 256)) },
        { "name must be", Put("a\nb") },
        { "name must be", new DeleteUser("a" + (char)0xD800) },
        { "cannot be called '*'", Put("*") },
        { "at least one verifier", new PutUser("a", []) },
        { "at most one for each", new PutUser("a", [Verifier(1), Verifier(2)]) },
        { "is missing", new PutUser("a", [null!]) },
        { "iterations", new PutUser("a", [Verifier(1) with { Iterations = 4_095 }]) },
        { "iterations", new PutUser("a", [Verifier(1) with { Iterations = 16_385 }]) },
        { "salt", new PutUser("a", [Verifier(1) with { Salt = "" }]) },
        { "salt", new PutUser("a", [Verifier(1) with { Salt = "c2Fs dA==" }]) },
        { "salt", new PutUser("a", [Verifier(1) with { Salt = Convert.ToBase64String(new byte[257]) }]) },
        { "32 bytes", new PutUser("a", [Verifier(1) with { Current = Sha512.Current }]) },
        { "64 bytes", new PutUser("a", [Sha512 with { Previous = Sha512.Current with { ServerKey = "?" } }]) },
        { "ifStoredKey", Put("a") with { IfStoredKey = "?" } },
        { "1 to 250", new CreateAcls([]) },
        { "1 to 250", new DeleteAcls([.. Enumerable.Repeat(Reads("a", "a"), 251)]) },
        { "is missing", new CreateAcls([null!]) },
        { "name in an ACL", new CreateAcls([Reads("a", "a\0")]) },
        { "user of an ACL", new CreateAcls([Reads("", "a")]) },
        { "operation", new CreateAcls([Reads("a", "a") with { Operation = (AclOperation)1 }]) },
        { "kafka-cluster", new CreateAcls([Reads("a", "a") with { Resource = AclResource.Cluster }]) },
    };

    [Theory]
    [MemberData(nameof(Malformed))]
    public void A_malformed_command_is_rejected_with_what_is_wrong_and_without_its_keys(string problem, MetadataCommand command)
    {
        var error = MetadataRules.Check(MetadataState.Empty, command);

        Assert.Equal(ApiErrorCode.InvalidArgument, error?.Code);
        Assert.Contains(problem, error!.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("=", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void An_ACL_with_a_host_is_rejected_instead_of_applying_to_all_hosts() => Assert.Throws<ApiException>(
        () => RequestJson.Parse<MetadataCommandsRequest>("""
            {"commands":[{"type":"CreateAcls","acls":[
                {"user":"a","resource":"topic","name":"t","pattern":"literal","operation":"read","host":"h"}]}]}
            """u8));

    [Fact]
    public void Printing_a_command_or_a_verifier_shows_no_key()
    {
        var keys = Sha512.Current;

        var printed = $"{new PutUser("ann", [Sha512], IfStoredKey: keys.StoredKey)} {Sha512} {Ann} {MetadataViews.Users(Ann)}";

        Every.Item([keys.StoredKey, keys.ServerKey], key => Assert.DoesNotContain(key, printed, StringComparison.Ordinal));
    }

    [Fact]
    public void Putting_a_user_replaces_only_the_verifiers_of_its_mechanisms() =>
        Assert.Equal([Verifier(2), Sha512], Ann.With(Put("ann", 2)).Users.Users["ann"].Verifiers);

    [Fact]
    public void A_conditional_put_does_not_undo_a_change_or_a_removal()
    {
        var rotation = Put("ann", 2) with { IfStoredKey = Verifier(1).Current.StoredKey };

        Assert.Null(MetadataRules.Check(Ann, rotation));
        Assert.Equal(ApiErrorCode.Conflict, MetadataRules.Check(Ann.With(Put("ann", 3)), rotation)?.Code);
        Assert.Equal(ApiErrorCode.NotFound, MetadataRules.Check(Ann.With(new DeleteUser("ann")), rotation)?.Code);
        Assert.Equal(ApiErrorCode.Conflict, MetadataRules.Check(Ann, Put("ann") with { MustBeNew = true })?.Code);
    }

    [Fact]
    public void Deleting_a_user_takes_its_ACLs_and_deleting_its_last_verifier_leaves_them()
    {
        var removed = Ann.With(new DeleteUser("ann"));
        var half = Ann.With(new DeleteUser("ann", ScramMechanism.Sha256));
        var none = half.With(new DeleteUser("ann", ScramMechanism.Sha512));

        Assert.Equal([Reads("bob", "a")], removed.Users.Acls);
        Assert.Equal([Sha512], half.Users.Users["ann"].Verifiers);
        Assert.Equal((0, 0, 2), (removed.Users.Users.Count, none.Users.Users.Count, none.Users.Acls.Count()));
        Assert.Equal(ApiErrorCode.NotFound, MetadataRules.Check(half, new DeleteUser("ann", ScramMechanism.Sha256))?.Code);
        Assert.Equal(ApiErrorCode.NotFound, MetadataRules.Check(none, new DeleteUser("ann"))?.Code);
    }

    [Fact]
    public void Commands_that_change_no_user_keep_the_directory_and_its_LSN()
    {
        MetadataCommand[] commands =
            [new CreateTopic("t"), Put("ann"), new CreateAcls([Reads("ann", "a")]), new DeleteAcls([Reads("ann", "other")])];

        Assert.Null(MetadataRules.CheckAll(Ann, Catalogue.At(0), commands, out var after));

        Assert.Same(Ann.Users, after.Users);
        Assert.Equal((2, 7), (after.UsersLsn, after.With(new DeleteAcls([Reads("ann", "a")])).UsersLsn));
    }

    [Fact]
    public void At_the_limits_nothing_is_added_and_what_exists_can_be_written_again()
    {
        var full = Catalogue.Of(Enumerable.Range(0, MetadataLimits.MaxUsers).Select(i => Put($"u{i}"))).With(ManyAcls("u0", 10_000));

        Assert.Contains("1000 users", MetadataRules.Check(full, Put("more"))?.Detail, StringComparison.Ordinal);
        Assert.Contains("10000 ACLs", MetadataRules.Check(full, new CreateAcls([Reads("u1", "t")]))?.Detail, StringComparison.Ordinal);
        Assert.Null(MetadataRules.CheckAll(full, [Put("u1", 2), new CreateAcls([Reads("u0", "t0")])]));
    }

    [Fact]
    public void The_largest_command_fits_into_a_record()
    {
        var name = new string((char)0x2028, MetadataLimits.MaxUserTextLength);
        var acl = new Acl(name, AclResource.TransactionalId, name, AclPattern.Prefixed, AclOperation.DescribeConfigs);
        var command = new CreateAcls([.. Enumerable.Repeat(acl, MetadataLimits.MaxAclsPerCommand)]);

        Assert.Null(MetadataRules.Check(MetadataState.Empty, command));
        Assert.InRange(MetadataCodec.Encode(command).Length, 750_000, 1_024 * 1_024);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_keeps_users_ACLs_and_their_LSN(bool isMirrored)
    {
        var state = isMirrored ? Ann.With(new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a"], TopicFilter.All))) : Ann;
        var bytes = MetadataSnapshot.Encode(state);

        var restored = MetadataSnapshot.TryDecode(bytes, out _)!;

        Assert.Equal((state.Mirror, Json(state)), (restored.Mirror, Json(restored)));
        Assert.Equal((2, 1, 2), (restored.UsersLsn, restored.Users.Users.Count, restored.Users.Acls.Count()));
    }

    [Fact]
    public void The_LSN_of_the_last_removal_survives_a_snapshot_so_that_gateways_never_go_back()
    {
        var emptied = Catalogue.Of(Put("ann"), new DeleteUser("ann"));

        Assert.Equal(2, MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(emptied), out _)!.UsersLsn);
    }

    [Fact]
    public void The_hash_sees_a_password_and_an_ACL_but_not_the_order_in_which_they_were_given()
    {
        var reordered = Catalogue.Of(new PutUser("ann", [Verifier(1), Sha512]), new CreateAcls([Reads("bob", "a"), Reads("ann", "a")]));

        Assert.Equal(Ann.Hash(), reordered.Hash());
        Assert.NotEqual(Ann.With(Put("ann", 2)).Hash(), Ann.With(Put("ann", 3)).Hash());
        Assert.NotEqual(
            Ann.With(new CreateAcls([Reads("ann", "b")])).Hash(),
            Ann.With(new CreateAcls([Reads("ann", "b") with { Deny = true }])).Hash());
    }

    private static string Json(MetadataState state) => JsonSerializer.Serialize(MetadataViews.Users(state), BatonJson.Options);
}
