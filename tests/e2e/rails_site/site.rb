# SPDX-License-Identifier: Apache-2.0
# login.mjs and feed.mjs of "Server-rendered pages" as a Rails application, with
# its session, its CSRF protection and a strict Content-Security-Policy. It
# starts in a project of the guides, and its argument is the address to serve.
require "action_controller/railtie"
require "action_view/railtie"
require "json"
require "jwt"
require "net/http"
require "securerandom"
require "webrick"

class Site < Rails::Application
  config.load_defaults 6.1
  config.root = Dir.pwd
  config.eager_load = false
  config.cache_classes = true
  config.hosts.clear
  config.secret_key_base = SecureRandom.hex(64)
  config.logger = Logger.new($stderr, level: :error)
  config.log_level = :error
  config.content_security_policy do |policy|
    policy.default_src :none
    policy.connect_src :self
    policy.script_src :self, *(:unsafe_eval if ENV["DRIVER_NEEDS_EVAL"])
    policy.style_src :self
  end
end

Site.initialize!
Site.routes.draw do
  root to: proc { [200, {}, ["Rails"]] }
  get "login/:user" => "feed#login"
  get "logout" => "feed#logout"
  get "renew" => "feed#renew"
  get "feed" => "feed#show"
  post "items" => "feed#create"
end

class FeedController < ActionController::Base
  CHANNEL = "/feed/turbo"
  SCORE = "/feed/score"
  COOKIE = {path: "/event/stream", httponly: true, same_site: :strict}.freeze

  prepend_view_path __dir__
  protect_from_forgery with: :exception
  before_action :require_user, except: %i[login logout]

  def login
    reset_session
    session[:user] = params[:user]
    cookies.delete(:weir_token, COOKIE.dup)
    redirect_to "/feed"
  end

  def logout
    reset_session
    cookies.delete(:weir_token, COOKIE.dup)
    render plain: "Goodbye"
  end

  def renew
    return head :forbidden if params[:user] != session[:user]

    claims = {iss: "app", sub: session[:user], exp: Time.now.to_i + 600}
    token = JWT.encode(claims, File.read("jwt.secret").strip, "HS256")
    cookies[:weir_token] = COOKIE.merge(value: token, expires: 600.seconds)
    head :ok
  end

  def show
    page = call_weir("GET", {channel: CHANNEL, last: 500})
    @items = page["events"].map { |it| it["event"][%r{<li>.*</li>}] }.join
    @feed = "/event/stream?#{{channel: CHANNEL, after: page["next"]}.to_query}"
    @score = "/event/stream?#{{channel: SCORE, last: 1}.to_query}"
    render template: "feed", layout: false
  end

  def create
    item = helpers.tag.li("#{session[:user]}: #{params[:text]}")
    call_weir("POST", {channel: CHANNEL, raw: true}, helpers.tag.turbo_stream(
      helpers.tag.template(item), action: "append", target: "items"))
    redirect_to "/feed", status: :see_other
  end

  private

  def require_user
    response.set_header("Cache-Control", "no-store")
    render plain: "Please log in", status: :unauthorized unless session[:user]
  end

  def call_weir(method, query, body = nil)
    url = URI(ENV.fetch("WEIR_URL"))
    response = Net::HTTP.start(url.host, url.port) do |http|
      http.send_request(method, "/event?#{query.to_query}", body,
                        "x-api-key" => ENV.fetch("WEIR_API_KEY"),
                        "content-type" => "text/html")
    end
    response.value # raises an error unless the status is 2xx
    JSON.parse(response.body)
  end
end

trap("TERM") { exit!(0) }
host, port = ARGV.fetch(0).split(":")
Rack::Handler::WEBrick.run(
  Site, Host: host, Port: port, AccessLog: [],
  Logger: WEBrick::Log.new($stderr, WEBrick::Log::ERROR))
