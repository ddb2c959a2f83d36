using Baton.Storage.Wal;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Tests.Wal;

/// <summary>What a reader remembers is bounded, and losing it only costs a longer read.</summary>
public sealed class WalIndexTests
{
    private static readonly WalSegment Segment = new(1, 1);

    [Fact]
    public void A_segment_of_which_nothing_is_known_is_read_from_its_start() =>
        Assert.Equal(new WalSegmentPlace(1, 0), new SegmentPlaces(1).Before(50));

    [Fact]
    public void The_end_is_always_known_and_what_stands_before_it_sparsely()
    {
        var index = new SegmentPlaces(1);
        for (var lsn = 1; lsn <= 1_000; lsn++)
        {
            index.Note(Place(lsn));
            Assert.Equal(Place(lsn), index.Before(long.MaxValue));
        }

        // A thousand batches of 10,000 bytes each: never more than two spacings of 128 KiB away.
        for (var lsn = 1; lsn <= 1_000; lsn++)
        {
            var found = index.Before(lsn);
            Assert.True(found.Lsn <= lsn && Place(lsn).Offset - found.Offset <= 2 * 128 * 1024, $"LSN {lsn} was found from {found}");
        }

        Assert.InRange(Enumerable.Range(1, 1_000).Select(lsn => index.Before(lsn)).Distinct().Count(), 75, 155);
    }

    [Fact]
    public void Places_before_the_known_ones_are_learned_too()
    {
        var index = new SegmentPlaces(1);
        index.Note(Place(1_000));
        for (var lsn = 1; lsn <= 500; lsn++)
        {
            index.Note(Place(lsn));
        }

        Assert.InRange(index.Before(490).Lsn, 450, 490);
        Assert.Equal(Place(1_000), index.Before(1_000));
    }

    [Fact]
    public void Whatever_the_order_a_place_that_is_found_was_noted_and_is_not_behind_what_is_wanted()
    {
        const int seed = 20_417;
        var random = new Random(seed);
        var index = new SegmentPlaces(1);
        var noted = new HashSet<WalSegmentPlace> { new(1, 0) };
        for (var i = 0; i < 20_000; i++)
        {
            var place = Place(random.Next(1, 5_000));
            noted.Add(place);
            index.Note(place);
            var wanted = random.Next(1, 5_100);
            var found = index.Before(wanted);
            Assert.True(noted.Contains(found) && found.Lsn <= wanted, $"seed {seed}, step {i}: {found} for {wanted}");
        }
    }

    [Fact]
    public void The_least_recently_used_segment_is_forgotten_but_not_an_open_one()
    {
        var index = new WalSegmentIndex(maxSegments: 3);
        index.Of("open", Segment).Note(Place(50));
        var ended = Segment with { LastLsn = 99 };
        foreach (var channel in new[] { "a", "b", "c", "a", "d" })
        {
            index.Of(channel, ended).Note(Place(50));
        }

        Assert.Equal(Place(50), index.Of("open", Segment).Before(50));
        Assert.Equal(Place(50), index.Of("a", ended).Before(50));
        Assert.Equal(new WalSegmentPlace(1, 0), index.Of("b", ended).Before(50));
    }

    [Fact]
    public void A_manifest_keeps_the_places_of_its_newest_125_GiB_and_more()
    {
        var places = new SegmentPlaces(1);
        for (var n = 1L; n < 2_048; n++)
        {
            places.Note(new WalSegmentPlace(n * 1_000, n * 128 * 1024));
        }

        var full = Segment with { Places = places.Encode(256 * 1024 * 1024) };
        var listed = WalSegmentIndex.WithinLimit([.. Enumerable.Repeat(full, 4_000)]);

        Assert.InRange(listed.SkipWhile(s => s is WalSegment { Places: null }).Count(), 500, 600);
    }

    [Theory]
    [InlineData("not base64")]
    [InlineData("gA==")]
    public void Stored_places_that_cannot_be_decoded_are_ignored(string stored) =>
        Assert.Equal(new WalSegmentPlace(1, 0), new WalSegmentIndex().Of("a", Segment with { Places = stored }).Before(50));

    private static WalSegmentPlace Place(long lsn) => new(lsn, lsn * 10_000);
}
