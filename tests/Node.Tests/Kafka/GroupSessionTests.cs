using Baton.Core.Coordination.Groups;
using Baton.Core.Runtime.Errors;
using Baton.Node.Coordination.Groups;

namespace Baton.Node.Tests.Kafka;

public sealed class GroupSessionTests
{
    private static readonly GroupJoin Join = new(
        "", null, "client", "host", TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10), "consumer", [new("range", default)], false);

    private static readonly ApiException Refusal = new(ApiErrorCode.Unavailable, "not now");

    [Fact]
    public async Task What_the_catalogue_refuses_at_once_is_brought_again_later_and_not_within_the_same_call()
    {
        var (inCall, again) = (new ThreadLocal<int>(), new TaskCompletionSource<int>());
        var tries = 0;
        using var session = Session(_ =>
        {
            if (++tries == 1)
            {
                return Task.FromException(Refusal);
            }

            again.TrySetResult(inCall.Value);
            return Task.CompletedTask;
        });
        await session.JoinAsync(Join, "m1", CancellationToken.None);

        inCall.Value = 1;
        session.Ask((group, now) => group.Leave("m1", null, now));
        inCall.Value = 0;

        Assert.Equal(0, await again.Task);
        inCall.Dispose();
    }

    [Fact]
    public async Task It_is_put_aside_only_without_members()
    {
        using var session = Session(_ => Task.CompletedTask);
        await session.JoinAsync(Join, "m1", CancellationToken.None);

        Assert.False(session.EndIfIdle(Refusal));
        session.Ask((group, now) => group.Leave("m1", null, now));
        Assert.True(session.EndIfIdle(Refusal));

        Assert.Same(Refusal, await Assert.ThrowsAsync<ApiException>(() => session.JoinAsync(Join, "m2", CancellationToken.None)));
    }

    private static GroupSession Session(Func<GroupMembership, Task> keepAsync) =>
        new(new GroupCoordination("g", new GroupLimits(TimeSpan.Zero)), TestMachine.Time, keepAsync, (_, _) => { });
}
