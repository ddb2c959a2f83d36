using System.Text.Json;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Pairs.Roles;

/// <summary>The column <c>Mirror</c> in each form that a release writes. Log formats 1 and 2 have no such column.</summary>
public sealed class StoredRoleTests
{
    private const string B = """{"clusterId":"b","uri":"https://b.example","token":"t","kafka":"b.example:9092"}""";
    private const string BWithoutToken = """{"clusterId":"b","uri":"https://b.example","kafka":"b.example:9092"}""";
    private const string Witness = """ "witness":{"uri":"https://w.example/c/b","delayMs":15000,"pair":"p","isShared":true,"phase": """;
    private const string Alone = """ "topics":"all","peers":[] """;
    private const string Paired = $""" "topics":"all","peers":[{B}] """;

    [Theory]
    // From bea6c7c on.
    [InlineData($"""{Paired},"primarySince":0,"tookOver":false,"isRedacted":false""", "Primary Attach")]
    [InlineData($"""{Paired},"primarySince":2,"tookOver":false,"promotedFrom":"b" """, "Primary Promotion")]
    [InlineData($"""{Paired},"primarySince":2,"tookOver":true""", "Primary Switchover")]
    [InlineData($"""{Paired},"handingOverTo":"b","handoverId":"alter-1" """, "HandingOver Attach")]
    [InlineData($"""{Paired},"source":"b" """, "Secondary Attach")]
    [InlineData($"""{Paired},"source":"b","primarySince":2,"tookOver":true""", "Secondary Attach")]
    [InlineData(Alone, "Standalone Attach")]
    [InlineData($"""{Alone},"primarySince":2""", "Standalone Detach")]
    [InlineData($"""{Alone},"primarySince":2,"promotedFrom":"b" """, "Standalone Promotion")]
    [InlineData(""" "peers":[],"primarySince":2""", "Standalone Detach")]
    // From 799176bb on.
    [InlineData($"""{Alone},"primarySince":2,"detachedFrom":"b" """, "Standalone Detach")]
    [InlineData($"""{Alone},"primarySince":2,"detachedFrom":"b","readOnlyCopyOf":{BWithoutToken}""", "ReadOnlyCopy Detach")]
    [InlineData($"""{Paired},"source":"b","primarySince":2,"detachedFrom":"b","discardVersion":3""", "Secondary Detach")]
    [InlineData($$"""{{Paired}},"maxLagMs":0,{{Witness}}"protected"}""", "Primary Attach")]
    [InlineData($$"""{{Paired}},"maxLagMs":0,{{Witness}}"replaced"}""", "Replaced Attach")]
    [InlineData($$"""{{Paired}},"maxLagMs":0,{{Witness}}"diverged"}""", "Replaced Attach")]
    [InlineData($$"""{{Alone}},"primarySince":4,"promotedFrom":"b",{{Witness}}"alone","promotionId":"p"}""", "Promoted Promotion")]
    // From 28618c5a on.
    [InlineData($"""{Paired},"source":"b","handedOver":true""", "Secondary Switchover")]
    [InlineData($"""{Alone},"primarySince":4,"promotedFrom":"b","promotionBroadcastId":9,"formerPrimary":{B}""", "Promoted Promotion")]
    public void A_released_row_is_a_role_and_is_written_back_with_the_same_meaning(string fields, string expected)
    {
        var stored = Parse(fields);

        var role = stored.ToRole();

        Assert.Equal(expected, $"{role.GetType().Name} {role.Basis.Origin.GetType().Name}");
        Assert.Equal(stored with { TookOver = stored is { TookOver: true, Source: null } }, StoredRole.Of(role));
    }

    [Theory]
    [InlineData(Paired, "Primary")]
    [InlineData($"""{Paired},"handingOverTo":"b","handoverId":"alter-1" """, "HandingOver")]
    [InlineData($"""{Alone},"primarySince":4,"promotedFrom":"b","formerPrimary":{B}""", "Promoted")]
    public void With_the_column_Superseded_it_is_a_replaced_one(string fields, string was)
    {
        var notice = new Supersession("b", 1, default);
        var row = new ReplicateStanding(5, Replicates: true, notice) { Mirror = Parse(fields) };

        var replaced = Assert.IsType<PairRole.Replaced>(row.Role);

        Assert.Equal((was, "https://b.example"), (replaced.Was.GetType().Name, replaced.Successor.Uri));
        Assert.Equal(row.Mirror, StoredRole.Of(replaced));
        Assert.IsNotType<PairRole.Replaced>((row with { Superseded = null }).Role);
    }

    [Fact]
    public void A_read_only_copy_keeps_its_primarys_token_where_no_version_shows_it()
    {
        var basis = new RoleBasis(TopicFilter.All, new RoleOrigin.Detach("b"));
        var role = new PairRole.ReadOnlyCopy(basis, new MirrorPeer("b", "https://b.example", "secret", null));

        var stored = StoredRole.Of(role);

        Assert.Equal(role, stored.ToRole());
        Assert.Null(stored.ReadOnlyCopyOf!.Token);
        Assert.DoesNotContain("secret", JsonSerializer.Serialize(stored.Redacted(), BatonJson.Options), StringComparison.Ordinal);
    }

    [Fact]
    public void No_token_is_in_a_redacted_row()
    {
        var witness = new Core.Promotion.Witness.WitnessStanding("https://w.example/c/b", "secret", 15_000, "p");
        var peer = new MirrorPeer("b", "https://b.example", "secret", null);
        var stored = new StoredRole(TopicFilter.All, null, [peer]) { FormerPrimary = peer, Witness = witness, OverriddenWitness = witness };

        var row = new ReplicateStanding(1, Replicates: true) { Mirror = stored }.Redacted();

        Assert.DoesNotContain("secret", JsonSerializer.Serialize(row, BatonJson.Options), StringComparison.Ordinal);
    }

    private static StoredRole Parse(string fields) => JsonSerializer.Deserialize<StoredRole>($"{{{fields}}}", BatonJson.Options)!;
}
