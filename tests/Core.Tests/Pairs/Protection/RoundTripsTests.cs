using Baton.Core.Pairs.Protection;

namespace Baton.Core.Tests.Pairs.Protection;

public sealed class RoundTripsTests
{
    private static readonly TimeSpan Before = TimeSpan.FromSeconds(1), Asked = TimeSpan.FromSeconds(60);

    private readonly RoundTrips _trips = new();

    [Fact]
    public void A_request_that_has_waited_in_a_socket_proves_nothing_about_the_time_of_its_arrival()
    {
        _trips.Responding("b", Before);
        _trips.Want(Asked);

        _trips.Continued("b");
        _trips.Responding("b", Asked);

        Assert.Equal((true, false), (_trips.HasFollowed("b", Before), _trips.HasFollowed("b", Asked)));
    }

    [Fact]
    public void Responses_are_hurried_only_until_each_secondary_has_continued_from_one()
    {
        Assert.False(_trips.IsWanted("b"));
        _trips.Want(Asked);
        _trips.Want(Before);
        _trips.Responding("c", Before);
        _trips.Continued("c");
        _trips.Responding("b", Asked);
        Assert.True(_trips.IsWanted("b"));

        _trips.Continued("b");

        Assert.Equal((true, false, true), (_trips.HasFollowed("b", Asked), _trips.IsWanted("b"), _trips.IsWanted("c")));
    }
}
