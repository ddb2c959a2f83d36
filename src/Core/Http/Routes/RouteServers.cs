namespace Baton.Core.Http.Routes;

/// <summary>The programs that serve a route.</summary>
[Flags]
public enum RouteServers
{
    ControlPlane = 1,
    Gateway = 2,
    Node = 4,
}
