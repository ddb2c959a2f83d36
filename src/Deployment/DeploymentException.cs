namespace Baton.Deployment;

/// <summary>A deployment cannot go on. The message says why and what to do, and holds no secret.</summary>
public sealed class DeploymentException(string message, Exception? innerException = null) : Exception(message, innerException);
