using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Monitoring.Lag;

/// <summary><c>POST /groups/resume</c>: asks a leader where groups resume in its partitions.</summary>
/// <param name="Positions">At most <see cref="FetchRequest.MaxChannels"/>.</param>
/// <schema name="positions">maxItems: 1000</schema>
public sealed record ResumeRequest(IReadOnlyList<GroupPosition>? Positions) : IRequestBody;

/// <summary>What a group has committed in a partition.</summary>
/// <param name="Channel">The partition's channel.</param>
/// <param name="TopicId">The topic that the channel must carry.</param>
/// <param name="Lsn">The next LSN that the group reads; 0 stands for the start.</param>
public sealed record GroupPosition(string Channel, long TopicId, long Lsn);

/// <summary>The response to a <see cref="ResumeRequest"/>.</summary>
/// <param name="Lsns">For each position, the LSN at which its group resumes; 0 if the node does not lead the partition.</param>
/// <param name="Empty">The indexes of those positions at the start whose partitions have no message.</param>
public sealed record ResumeResponse(IReadOnlyList<long> Lsns, IReadOnlyList<int> Empty);
