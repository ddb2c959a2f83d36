using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Tests.Monitoring.Audit;

public sealed class AuthorNotesTests
{
    private static readonly MetadataChange OfUser = new("Changed", "user", "app") { Resource = "user app" };
    private static readonly MetadataChange OfGroup = new("Reset", "group", "g") { Resource = "group g", IsInCut = true };

    private readonly AuthorNotes _notes = new();

    [Fact]
    public void The_author_of_a_reset_travels_with_the_cut_that_has_it()
    {
        _notes.Add(5, [OfUser, OfGroup], new Author("ann"));

        Assert.Equal(["user app"], Send(sinceLsn: 1, cutLsn: 1, News(5) with { Cut = new(News(4), 0) }));
        Assert.Equal(["group g"], Send(sinceLsn: 5, cutLsn: 4, News(6) with { Cut = new(News(5), 0) }));
        Assert.Empty(Send(sinceLsn: 6, cutLsn: 5, News(7) with { Cut = new(News(7), 0) }));
        Assert.Empty(Send(sinceLsn: 0, cutLsn: 0, News(8) with { Cut = new(News(8), 0) }));
    }

    [Fact]
    public void A_secondary_does_not_hear_of_a_topic_that_it_does_not_mirror()
    {
        _notes.Add(5, [OfTopic("mirrored"), OfTopic("local")], new Author("ann"));

        Assert.Equal([AuthorNote.OfTopic("mirrored")], Send(sinceLsn: 1, cutLsn: 1, News(5) with { DeletedTopics = ["mirrored"] }));

        static MetadataChange OfTopic(string name) => new("Deleted", "topic", name) { Resource = AuthorNote.OfTopic(name) };
    }

    [Fact]
    public void The_oldest_notes_make_room()
    {
        _notes.Add(2, [OfUser], new Author("ann"));
        _notes.Add(3, Enumerable.Repeat(OfUser with { Resource = "user other" }, AuthorNotes.Capacity), new Author("bob"));

        Assert.Equal(["user other"], Send(sinceLsn: 1, cutLsn: 1, News(3)));
    }

    private static PortableMetadata News(long lsn) => new(lsn, null!, IsComplete: true, [], [], [], []);

    private IEnumerable<string> Send(long sinceLsn, long cutLsn, PortableMetadata news)
    {
        _notes.Acknowledge(new MirrorMetadataRequest("b", TopicFilter.All, sinceLsn) { CutLsn = cutLsn });
        return (_notes.AddTo(news, "b").Authors ?? []).Select(note => note.Resource);
    }
}
