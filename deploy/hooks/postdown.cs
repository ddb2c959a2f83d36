#:project ../../src/Deployment/Deployment.csproj
#:property PublishAot=false

using Baton.Deployment.Hooks;

return await Hook.RunAsync(HookEvent.Postdown);
