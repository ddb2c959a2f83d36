using Baton.Cli.Access;
using Baton.Core.Access;

namespace Baton.Cli.Pairs.Verify;

/// <summary>Compares the users, password verifiers, ACLs and quotas of two clusters.</summary>
internal sealed class UserComparison(VerifyRun run)
{
    private List<Difference>? _differences;

    /// <summary>The differences that every read has shown.</summary>
    public IReadOnlyList<Difference> Differences => _differences ?? [];

    /// <summary>Reads both until they agree, or the time is over.</summary>
    public Task RunAsync(CancellationToken ct) => run.SettleAsync("users and ACLs", [this], (_, token) => ReadAsync(token), ct);

    private static IEnumerable<Difference> OnlyOn(VerifiedCluster cluster, UsersView own, UsersView other) =>
    [
        .. own.Users.Select(u => u.Name).Except(other.Users.Select(u => u.Name), StringComparer.Ordinal)
            .Select(name => Of(DifferenceKind.User, name, $"only {cluster.Name} has user {name}")),
        .. own.Acls.Except(other.Acls).Select(acl => Of(DifferenceKind.Acl, acl.User, $"only {cluster.Name} has the ACL: {Shown(acl)}")),
    ];

    private static IEnumerable<Difference> OnlyOn(VerifiedCluster cluster, QuotasView own, QuotasView other) => own.Quotas
        .Except(other.Quotas)
        .Select(quota => Of(DifferenceKind.Quota, quota.User, $"only {cluster.Name} has the quota {QuotaCommands.TextOf(quota)}"));

    // A user that a cluster before 0.6.0 has stored lacks its session ids.
    private static ScramVerifier Passwords(ScramVerifier verifier) => verifier.WithoutSessionIds();

    private static string Shown(Acl acl) =>
        $"{(acl.Deny ? "deny" : "allow")} {acl.User} {acl.Operation} on {acl.Resource} {acl.Name} ({acl.Pattern})";

    private static Difference Of(DifferenceKind kind, string? user, string detail) => new(kind, null, null, detail) { User = user };

    private async Task<bool> ReadAsync(CancellationToken ct)
    {
        var (a, b) = await VerifyRun.BothAsync(run.A.UsersAsync(ct), run.B.UsersAsync(ct));
        var passwords = a.Users.Join(b.Users, u => u.Name, u => u.Name, (ofA, ofB) => (A: ofA, B: ofB), StringComparer.Ordinal)
            .Where(user => !user.A.Verifiers.Select(Passwords).ToHashSet().SetEquals(user.B.Verifiers.Select(Passwords)))
            .Select(user => Of(DifferenceKind.User, user.A.Name, $"the password verifiers of user {user.A.Name} differ"));
        List<Difference> found = [.. OnlyOn(run.A, a, b), .. OnlyOn(run.B, b, a), .. passwords];
        var (quotasOfA, quotasOfB) = await VerifyRun.BothAsync(run.A.QuotasAsync(ct), run.B.QuotasAsync(ct));
        found.AddRange([.. OnlyOn(run.A, quotasOfA, quotasOfB), .. OnlyOn(run.B, quotasOfB, quotasOfA)]);
        _differences = [.. found.Intersect(_differences ?? found)];
        return _differences.Count == 0;
    }
}
