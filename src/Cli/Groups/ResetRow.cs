using Baton.Core.OffsetResets;

namespace Baton.Cli.Groups;

/// <summary>One partition in the preview of <c>groups reset</c>.</summary>
internal sealed record ResetRow(OffsetReset Reset, long End, string? Note);
