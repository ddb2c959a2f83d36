using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Cluster;

/// <summary>Who is taken in. "a" is the process that has joined, "b" the one that asks, "c" one that has done neither.</summary>
public sealed class AdmissionTests
{
    private static readonly Uri Here = new("http://here:7301");
    private static readonly Uri There = new("http://there:7301");
    private static readonly AddressCall Itself = Answers("b", incarnation: 0);
    private static readonly AddressCall Nobody = new(null, "Connection refused", NobodyListens: true);
    private static readonly AddressCall Silence = new(null, "no answer in time");

    private static NodeState Joined { get; } = new(There, Incarnation: 7, Instance: "a");

    private static AddressCall Answers(string? instance, long? incarnation = null, string node = "n1", string cluster = "b") =>
        new(new ProcessIdentity(node, cluster, instance, incarnation), $"node '{node}' of cluster '{cluster}' answers");

    private static (ApiErrorCode, Uri?) Refusal(ApiError? error) => (error!.Code, error.HeldBy);

    private static ClusterState Report(ClusterState state, FailureEvidenceKind kind) =>
        FailoverPlanner.Plan(state, new FailureEvidence("n1", kind, 1), TimeSpan.Zero, DateTimeOffset.UnixEpoch).State;

    private static ApiError? Judge(AddressCall own, NodeState? before = null, AddressCall? rivals = null, string? instance = "b") =>
        Admission.Judge(new Applicant("b", "n1", Here, instance), before, own, rivals);

    [Fact]
    public void A_process_that_answers_at_its_address_comes_in() => Assert.Null(Judge(Itself));

    [Fact]
    public void One_of_a_version_that_says_no_instance_comes_in_while_it_has_no_incarnation() =>
        Assert.Null(Judge(Answers(instance: null, incarnation: 0)));

    public static TheoryData<string, AddressCall> NotThere => new()
    {
        { "Connection refused", Nobody },
        { "no answer in time", Silence },
        { "node 'n2' of cluster 'b' answers", Answers("b", node: "n2") },
        { "node 'n1' of cluster 'x' answers", Answers("b", cluster: "x") },
    };

    [Theory]
    [MemberData(nameof(NotThere))]
    public void One_that_is_not_reached_at_its_address_may_ask_again_and_is_told_the_setting_the_value_and_the_fix(
        string saw, AddressCall own)
    {
        var refusal = Judge(own);

        Assert.Equal((ApiErrorCode.Unavailable, null), (refusal!.Code, refusal.HeldBy));
        Every.Item([saw, "Node:Endpoint", Here.ToString()], t => Assert.Contains(t, refusal.Detail, StringComparison.Ordinal));
    }

    [Fact]
    public void An_address_that_is_another_machine_to_each_caller_is_called_that()
    {
        var refusal = Admission.Judge(new Applicant("b", "n1", new Uri("http://127.0.0.1:7301"), "b"), null, Nobody, null);

        Assert.Contains("127.0.0.1 is a loopback address", refusal!.Detail, StringComparison.Ordinal);
    }

    public static TheoryData<AddressCall> Lives => new(Answers("a", 7), Answers("a", 0), Answers("c", 0), Answers(instance: null, 7));

    [Theory]
    [MemberData(nameof(Lives))]
    public void While_a_process_with_its_id_lives_where_the_first_has_joined_it_is_refused_for_good_and_both_addresses_are_named(
        AddressCall rivals)
    {
        foreach (var own in (AddressCall[])[Itself, Nobody, Silence])
        {
            var refusal = Judge(own, Joined, rivals);

            Assert.Equal((ApiErrorCode.Conflict, There), (refusal!.Code, refusal.HeldBy));
            string[] said = [Here.ToString(), There.ToString(), "another process"];
            Every.Item(said, t => Assert.Contains(t, refusal.Detail, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("a", 7L)]
    [InlineData("c", 0L)]
    [InlineData(null, 7L)]
    public void With_the_address_of_another_process_of_its_id_it_is_refused_for_good(string? instance, long incarnation) =>
        Assert.Equal((ApiErrorCode.Conflict, Here), Refusal(Judge(Answers(instance, incarnation))));

    public static TheoryData<AddressCall> Ended =>
        new(Nobody, Itself, Answers("x", node: "n2"), Answers("x", cluster: "x"), Answers(instance: null, 0));

    [Theory]
    [MemberData(nameof(Ended))]
    public void Once_the_first_process_is_known_to_have_ended_the_next_comes_in_at_once(AddressCall rivals) =>
        Assert.Null(Judge(Itself, Joined, rivals));

    [Fact]
    public void While_that_is_not_known_it_may_ask_again() =>
        Assert.Equal((ApiErrorCode.Unavailable, null), Refusal(Judge(Itself, Joined, Silence)));

    [Fact]
    public void A_process_that_leaves_or_was_removed_is_no_rival_and_only_its_address_may_not_be_free_yet()
    {
        NodeState[] ending = [Joined with { Failed = true, Left = true }, Joined with { RemovedAt = DateTimeOffset.UnixEpoch }];
        foreach (var before in ending)
        {
            Assert.False(Admission.HasRival(before, "b"));
            Assert.Null(Judge(Itself, before));
            Assert.Equal(ApiErrorCode.Unavailable, Judge(Answers("a", 7), before)!.Code);
            Assert.Equal(ApiErrorCode.Conflict, Judge(Answers("c", 0), before)!.Code);
        }
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("b", true)]
    [InlineData(null, true)]
    public void A_process_is_no_rival_of_its_own(string? instance, bool rival) =>
        Assert.Equal(rival, Admission.HasRival(Joined with { Failed = true }, instance));

    [Fact]
    public void Who_says_that_it_leaves_has_left_until_the_next_joins()
    {
        var state = States.Of(["n1", "n2"], ("ch0", States.Led("n1", 1)));
        var left = Report(state, FailureEvidenceKind.Leaving);
        var gone = Report(state, FailureEvidenceKind.HeartbeatLost);

        Assert.Equal((true, false), (left.Nodes["n1"].Left, gone.Nodes["n1"].Left));
        Assert.False(ClusterMembership.Join(left, "n1", Here, null, null, "b").State.Nodes["n1"].Left);
    }
}
