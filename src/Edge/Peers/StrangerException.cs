namespace Baton.Edge.Peers;

/// <summary>Another server has responded at a node's address. For most callers that node is unreachable.</summary>
public sealed class StrangerException(string message) : HttpRequestException(HttpRequestError.ConnectionError, message);
