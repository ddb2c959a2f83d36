using Baton.DevHost.Mirror;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>The check of the demo and of the client tests finds each fault, and excuses only what an outage may do.</summary>
public sealed class KafkaCheckTests
{
    private static readonly KafkaMessage First = new(0, 0, "p:0");
    private static readonly KafkaMessage Lost = new(0, 1, "p:1");
    private static readonly KafkaMessage Next = new(0, 100, "p:2");

    private static readonly KafkaCheck Good = new(
        new KafkaEvents
        {
            Producers = [new("p", IsIdempotent: true)],
            Groups = ["g"],
            Acknowledged = [Event("p", First), Event("p", Lost), Event("p", Next, inOutage: true)],
            Consumed = [Event("g", First), Event("g", Lost), Event("g", First, inOutage: true), Event("g", Next)],
            Interruptions = [new("g", "the coordinator is gone", InOutage: true)],
        },
        [[First, Next], [First, Next]],
        [Lost]);

    [Fact]
    public void A_salvaged_loss_and_a_redelivery_in_the_outage_are_no_findings()
    {
        Assert.Empty(Good.Findings);
        Assert.Equal([Lost], Good.Lost);
        Assert.Equal(1, Good.Redelivered);
    }

    [Fact]
    public void The_salvage_must_list_what_is_lost_and_nothing_else()
    {
        AssertFinds("neither in the log nor in the salvage", Good with { Salvage = [] });
        AssertFinds("is listed as lost", Good with { Salvage = [First, Lost] });
    }

    [Fact]
    public void Logs_that_differ_are_found()
    {
        AssertFinds("on one cluster only", Good with { Logs = [[First, Next], [First]] });
        AssertFinds("on one cluster only", Good with { Logs = [[First, Next], [First, Lost, Next]] });
    }

    [Fact]
    public void An_offset_of_the_lost_tail_that_is_used_again_is_found() =>
        AssertFinds("one offset has two messages", Good with { Logs = [[First, Next with { Offset = Lost.Offset }]] });

    [Fact]
    public void Only_a_producer_that_is_not_idempotent_may_write_twice_and_only_in_the_outage()
    {
        var twice = Good with { Logs = [[First, Next, Next with { Offset = 101 }]] };
        var plain = twice with { Events = Good.Events with { Producers = [new("p", IsIdempotent: false)] } };

        AssertFinds("p:2 is in the log twice", twice);
        Assert.Empty(plain.Writes());
        AssertFinds("p:0 is in the log twice", plain with { Logs = [[First, First with { Offset = 99 }, Next]] });
    }

    [Fact]
    public void A_log_out_of_the_order_of_an_idempotent_producer_is_found() =>
        AssertFinds("follows", Good with { Logs = [[First, Next, Lost with { Offset = 101 }]] });

    [Fact]
    public void Deliveries_that_are_missing_out_of_order_or_repeated_outside_the_outage_are_found()
    {
        AssertFinds("never consumed", WithConsumed(Event("g", Next)));
        AssertFinds("out of order", WithConsumed(Event("g", Next), Event("g", First, inOutage: true)));
        AssertFinds("again", WithConsumed(Event("g", First), Event("g", Next), Event("g", Next)));

        static KafkaCheck WithConsumed(params MessageEvent[] consumed) =>
            Good with { Events = Good.Events with { Consumed = [.. consumed] } };
    }

    [Theory]
    [InlineData("g", false)]
    [InlineData("p", true)]
    public void An_error_outside_the_outage_or_of_a_producer_that_keeps_retrying_is_found(string client, bool inOutage) =>
        AssertFinds("saw an error", Good with { Events = Good.Events with { Interruptions = [new(client, "failed", inOutage)] } });

    private static MessageEvent Event(string client, KafkaMessage message, bool inOutage = false) =>
        new(client, message, default, inOutage);

    private static void AssertFinds(string text, KafkaCheck check) =>
        Assert.Contains(check.Findings, finding => finding.Contains(text, StringComparison.Ordinal));
}
