using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Core.Access;

namespace Baton.Cluster.Tests.Life;

/// <summary>A tenant whose rights are granted and revoked, and a guest whose ACLs only come close to them.</summary>
internal sealed class Rights(TestCluster cluster, Ledger ledger, Topics topics, Pace pace)
{
    private const string Guest = "guest";

    /// <summary>A change that took longer may have left an attempt in the network, which can undo a later change.</summary>
    private static readonly TimeSpan CleanChange = TimeSpan.FromSeconds(2);

    /// <summary>Gateways and the secondary learn of a change a moment after its response.</summary>
    private static readonly TimeSpan Propagation = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);
    private static readonly Right[] All = [.. Enum.GetValues<Right>().Except([Right.Interfere])];

    private readonly AdminClient _admin = new(new KafkaClient(cluster, "acls", new() { PointedAt = () => ledger.Acknowledging }));
    private readonly List<UserRequests> _tenants = [.. cluster.Regions.Select(r => new UserRequests(r, "tenant", ledger, topics))];
    private readonly List<UserRequests> _guests = [.. cluster.Regions.Select(r => new UserRequests(r, Guest, ledger, topics))];
    private Right[] _granted = [];
    private bool _isChanged, _hasLateAttempt, _isInDoubt;

    private string Tenant => _tenants[0].User;

    public async Task SetUpAsync()
    {
        await Task.WhenAll(_admin.SetPasswordAsync(Tenant, UserRequests.Password), _admin.SetPasswordAsync(Guest, UserRequests.Password));
        await _admin.CreateAclsAsync(
        [
            new(Acl.Wildcard, AclResource.Topic, Topics.Orders, AclPattern.Literal, AclOperation.Read),
            new(Acl.Wildcard, AclResource.Topic, Acl.Wildcard, AclPattern.Literal, AclOperation.Describe),
            new(Guest, AclResource.Topic, Topics.Queue[..3], AclPattern.Literal, AclOperation.All),
            new(Guest, AclResource.Topic, Topics.Queue[1..], AclPattern.Prefixed, AclOperation.All),
            new(Guest, AclResource.Group, Topics.Queue, AclPattern.Literal, AclOperation.All),
            new(Guest, AclResource.Topic, Acl.Wildcard, AclPattern.Literal, AclOperation.Read),
            UserRequests.AclOf(Guest, Right.Read) with { Deny = true },
        ]);
        await GrantOnlyAsync([Right.Read, Right.Transact]);
        _guests.ForEach(guest => cluster.Clock.Watch(RunGuestAsync(guest)));
    }

    public async Task ChangeAsync()
    {
        (_isChanged, _isInDoubt) = (true, _hasLateAttempt);
        var began = cluster.Now;
        await GrantOnlyAsync([.. All.Except(_granted).Take(1).Union(All.Except(_granted.Take(1)).Where(_ => cluster.Random.Next(2) == 0))]);
        _hasLateAttempt |= cluster.Now - began > CleanChange;
    }

    /// <summary>Tries every right, then swaps the granted and the revoked ones, and tries them again on the same connections.</summary>
    public async Task AuditAsync(Region primary)
    {
        if (!_isInDoubt && !(_isChanged && ledger.HasLoss))
        {
            await ExpectAsync(_tenants, _granted, primary);
        }

        await GrantOnlyAsync([.. All.Except(_granted)]);
        await Task.WhenAll(ExpectAsync(_tenants, _granted, primary), ExpectAsync(_guests, [], primary));
        (_isChanged, _hasLateAttempt, _isInDoubt) = (false, false, false);
    }

    private async Task GrantOnlyAsync(Right[] rights)
    {
        _granted = rights;
        await _admin.DeleteAclsAsync(All.Except(rights).Select(right => UserRequests.AclOf(Tenant, right)));
        await _admin.CreateAclsAsync(rights.Select(right => UserRequests.AclOf(Tenant, right)));
    }

    // A secondary serves only reads.
    private Task ExpectAsync(List<UserRequests> users, Right[] granted, Region primary) => Task.WhenAll(
        from user in users
        from request in user.All
        where user.Region == primary || request.Needs == Right.Read
        select ExpectAsync(user, request, granted.Contains(request.Needs)));

    private async Task ExpectAsync(UserRequests user, UserRequest request, bool isGranted)
    {
        for (var deadline = cluster.Now + Propagation; await user.TryAsync(request) is var isServed && isServed != isGranted;)
        {
            if (isServed is not null && (cluster.Now > deadline || user.User == Guest))
            {
                throw Violation(user, request, isGranted);
            }

            await cluster.AdvanceAsync(RetryInterval);
        }
    }

    // No fault and no restart may open a window.
    private async Task RunGuestAsync(UserRequests guest)
    {
        while (cluster.Test.IsAlive)
        {
            await pace.WaitAsync(_admin.Client);
            var request = guest.All[cluster.Streams.Of("guest").Next(guest.All.Count)];
            if (await guest.TryAsync(request) == true)
            {
                throw Violation(guest, request, isGranted: false);
            }
        }
    }

    private static ViolationException Violation(UserRequests user, UserRequest request, bool isGranted) => new(
        Promise.PresentRights,
        $"{user.Region} {(isGranted ? "denies" : "serves")} {request.Name} of {user.User}, "
        + $"who {(isGranted ? "has" : "lacks")} the right {request.Needs}");
}
